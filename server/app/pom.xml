<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>server</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>server-app</artifactId>
  <name>Cairn :: server :: app</name>
  <description>Assembles the server, and holds the command line tools. Builds server/target/cairn-server.jar.</description>

  <dependencies>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>wal</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>engine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>replication</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-config</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-tls</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-commands</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-cluster</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-execution</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-services</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-backup</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-all</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>wal</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <artifactSet>
                <excludes>
                  <exclude>io.netty:netty-codec-native-quic</exclude>
                  <exclude>io.netty:netty-resolver-dns-native-macos</exclude>
                  <exclude>io.netty:netty-transport-native-kqueue</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <!-- Only one file of the library is served; the others are for bundlers. -->
                <filter>
                  <artifact>org.webjars.npm:*</artifact>
                  <includes>
                    <include>META-INF/maven/**</include>
                    <include>META-INF/resources/webjars/*/*/LICENSE*</include>
                    <include>META-INF/resources/webjars/*/*/dist/chart.umd.js</include>
                  </includes>
                </filter>
                <!-- The signature of a jar is invalid once its classes are merged into another. -->
                <filter>
                  <artifact>org.bouncycastle:*</artifact>
                  <excludes>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.DSA</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <!-- Otherwise the JDK instantiates this provider, which is slow, whenever it searches for a missing one. -->
                    <exclude>META-INF/services/java.security.Provider</exclude>
                  </excludes>
                </filter>
                <!--
                  The shaded jar is not a module, but jdeps, which lists the JDK modules for the image, would treat it
                  as one.
                -->
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/versions/*/module-info.class</exclude>
                    <!-- Such a file, from a library or an earlier build, would take precedence over ConsoleLog. -->
                    <exclude>logback.xml</exclude>
                  </excludes>
                </filter>
              </filters>
              <!-- Keep the module's plain jar too, because bench depends on it. -->
              <outputFile>${project.basedir}/../target/cairn-server.jar</outputFile>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <mainClass>io.cairn.server.Main</mainClass>
                  <manifestEntries>
                    <Multi-Release>true</Multi-Release>
                    <Implementation-Title>cairn-server</Implementation-Title>
                    <Implementation-Version>${project.version}</Implementation-Version>
                    <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                    <Add-Opens>java.base/java.nio java.base/jdk.internal.misc</Add-Opens>
                  </manifestEntries>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheLicenseResourceTransformer"/>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
