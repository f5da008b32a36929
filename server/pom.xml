<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn</artifactId>
    <version>3.0.0-SNAPSHOT</version>
  </parent>

  <artifactId>server</artifactId>
  <packaging>pom</packaging>
  <name>Cairn :: server</name>
  <description>The modules of the server.</description>

  <!-- A module depends only on modules that are listed before it. -->
  <modules>
    <module>lua</module>
    <module>config</module>
    <module>tls</module>
    <module>commands</module>
    <module>execution</module>
    <module>cluster</module>
    <module>migration</module>
    <module>persistence</module>
    <module>replication</module>
    <module>monitoring</module>
    <module>backup</module>
    <module>search</module>
    <module>app</module>
    <module>tools</module>
    <module>embedded</module>
    <module>junit</module>
    <module>example</module>
    <module>test-support</module>
    <module>integration</module>
  </modules>
</project>
