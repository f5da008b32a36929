<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>server</artifactId>
    <version>1.1.0</version>
  </parent>

  <artifactId>cairn-embedded</artifactId>
  <name>Cairn :: embedded</name>
  <description>Runs a Cairn server inside a Java program.</description>

  <dependencies>
    <!-- The jar contains the server, Netty, Jackson, RE2/J, RocksDB and LZ4. As an optional dependency, neither they nor Logback reach the host. -->
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>server-app</artifactId>
      <optional>true</optional>
    </dependency>

    <!-- The other libraries of the server. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>com.dynatrace.hash4j</groupId>
      <artifactId>hash4j</artifactId>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>s3</artifactId>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sts</artifactId>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>url-connection-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.webjars.npm</groupId>
      <artifactId>chart.js</artifactId>
      <scope>runtime</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- The JNI libraries cannot be relocated. PrivateLoader loads them from this directory of the jar. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <phase>prepare-package</phase>
            <goals>
              <goal>unpack-dependencies</goal>
            </goals>
            <configuration>
              <includeArtifactIds>rocksdbjni,lz4-java</includeArtifactIds>
              <excludes>META-INF/**,HISTORY*,**/module-info.class</excludes>
              <outputDirectory>${project.build.directory}/libraries/io/cairn/internal/libraries</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- The shaded jar replaces this one, and would look up to date in the next build. -->
          <forceCreation>true</forceCreation>
        </configuration>
        <executions>
          <execution>
            <id>libraries</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>jar</goal>
            </goals>
            <configuration>
              <classesDirectory>${project.build.directory}/libraries</classesDirectory>
              <classifier>libraries</classifier>
              <attach>false</attach>
              <forceCreation>false</forceCreation>
              <archive>
                <compress>false</compress>
              </archive>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- The libraries in the jar are relocated, so that the host can use any version of them and shares no buffer pool with the server. -->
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
                <includes>
                  <include>io.cairn:*</include>
                  <include>io.netty:netty-buffer</include>
                  <include>io.netty:netty-codec-base</include>
                  <include>io.netty:netty-codec-http</include>
                  <include>io.netty:netty-common</include>
                  <include>io.netty:netty-handler</include>
                  <include>io.netty:netty-resolver</include>
                  <include>io.netty:netty-transport</include>
                  <include>io.netty:netty-transport-*-epoll</include>
                  <include>io.netty:netty-transport-*-io_uring</include>
                  <include>io.netty:netty-transport-native-unix-common</include>
                  <include>tools.jackson.core:jackson-core</include>
                  <include>com.google.re2j:re2j</include>
                </includes>
              </artifactSet>
              <extraJars>
                <extraJar>${project.build.directory}/${project.build.finalName}-libraries.jar</extraJar>
              </extraJars>
              <filters combine.self="override">
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <!-- The services would configure the host's Logback and BlockHound. -->
                    <exclude>META-INF/services/**</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/INDEX.LIST</exclude>
                    <exclude>META-INF/io.netty.versions.properties</exclude>
                    <exclude>META-INF/licenses/libraries.txt</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/native/*riscv64*</exclude>
                    <exclude>META-INF/versions/*/module-info.class</exclude>
                  </excludes>
                </filter>
                <!-- The classes for later JDKs would not be relocated, and META-INF/licenses has the licence texts. -->
                <filter>
                  <artifact>tools.jackson.core:*</artifact>
                  <includes>
                    <include>tools/**</include>
                  </includes>
                </filter>
              </filters>
              <relocations>
                <relocation>
                  <pattern>io.cairn.wal</pattern>
                  <shadedPattern>io.cairn.internal.wal</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.cairn.engine</pattern>
                  <shadedPattern>io.cairn.internal.engine</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.cairn.snapshot</pattern>
                  <shadedPattern>io.cairn.internal.snapshot</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.cairn.replication</pattern>
                  <shadedPattern>io.cairn.internal.replication</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.cairn.server</pattern>
                  <shadedPattern>io.cairn.internal.server</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>tools.jackson</pattern>
                  <shadedPattern>io.cairn.internal.tools.jackson</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.google.re2j</pattern>
                  <shadedPattern>io.cairn.internal.com.google.re2j</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.netty</pattern>
                  <shadedPattern>io.cairn.internal.io.netty</shadedPattern>
                </relocation>
                <!-- Netty derives the names of its native libraries from its package. -->
                <relocation>
                  <pattern>META-INF/native/libnetty</pattern>
                  <shadedPattern>META-INF/native/libio_cairn_internal_netty</shadedPattern>
                </relocation>
              </relocations>
              <transformers combine.children="append">
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <manifestEntries>
                    <Automatic-Module-Name>io.cairn.embedded</Automatic-Module-Name>
                    <Implementation-Version>${project.version}</Implementation-Version>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
