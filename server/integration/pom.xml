<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>server</artifactId>
    <version>3.0.0-SNAPSHOT</version>
  </parent>

  <artifactId>server-integration</artifactId>
  <name>Cairn :: server :: integration</name>
  <description>Tests that need a complete server.</description>

  <properties>
    <!-- The module has no main code. -->
    <forbiddenapis.skip>true</forbiddenapis.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-tools</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>cairn-junit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>test-support</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>engine</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>engine-test-support</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-commands</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-test-support</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- For its bundled Redis 6.2. -->
    <dependency>
      <groupId>com.github.codemonstur</groupId>
      <artifactId>embedded-redis</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>redis.clients</groupId>
      <artifactId>jedis</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.lettuce</groupId>
      <artifactId>lettuce-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.redisson</groupId>
      <artifactId>redisson</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- The tests with the tag "production" run here, with the JVM options of the launcher. In-process servers see 16 CPUs. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <executions>
          <execution>
            <id>production</id>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <argLine>@{argLine} ${cairn.test.options} ${cairn.test.jit.production} -XX:ActiveProcessorCount=16 -XX:ParallelGCThreads=2 -XX:CICompilerCount=2</argLine>
              <groups>(${cairn.test.integration}) &amp; production</groups>
              <systemPropertyVariables>
                <cairn.child.options>${cairn.test.jit.production}</cairn.child.options>
              </systemPropertyVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Only ApplicationsIT needs Spring, and only at run time. The smoke tests and CI do not download it. -->
    <profile>
      <id>applications</id>
      <activation>
        <property>
          <name>cairn.tier</name>
          <value>!ci</value>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>org.springframework.data</groupId>
          <artifactId>spring-data-redis</artifactId>
          <version>4.2.1</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.springframework.session</groupId>
          <artifactId>spring-session-data-redis</artifactId>
          <version>4.2.0</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.springframework</groupId>
          <artifactId>spring-web</artifactId>
          <version>7.1.1</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>jakarta.servlet</groupId>
          <artifactId>jakarta.servlet-api</artifactId>
          <version>6.1.0</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
    <!-- Outside the CI tier, the tests with the tag "alone" need all CPUs, and so run after the others in one JVM. -->
    <profile>
      <id>alone</id>
      <activation>
        <property>
          <name>cairn.tier</name>
          <value>!ci</value>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <executions>
              <execution>
                <id>default</id>
                <configuration>
                  <excludedGroups>alone</excludedGroups>
                </configuration>
              </execution>
              <execution>
                <id>alone</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <groups>(${cairn.test.integration}) &amp; alone</groups>
                  <forkCount>1</forkCount>
                  <!-- Otherwise the report would replace that of the other methods of the class. -->
                  <reportNameSuffix>alone</reportNameSuffix>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
