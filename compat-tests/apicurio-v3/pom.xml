<?xml version="1.0" encoding="UTF-8"?>
<!-- Apicurio's Avro and Protobuf serializers, version 3. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>pyralog</groupId>
  <artifactId>compat-apicurio-v3</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <!-- Disables the repositories that Apicurio's own POM adds: everything comes from Maven Central. -->
  <repositories>
    <repository>
      <id>jgit-repository</id>
      <url>https://disabled.invalid</url>
      <releases><enabled>false</enabled></releases>
      <snapshots><enabled>false</enabled></snapshots>
    </repository>
    <repository>
      <id>confluent</id>
      <url>https://disabled.invalid</url>
      <releases><enabled>false</enabled></releases>
      <snapshots><enabled>false</enabled></snapshots>
    </repository>
  </repositories>

  <dependencies>
    <dependency>
      <groupId>io.apicurio</groupId>
      <artifactId>apicurio-registry-avro-serde-kafka</artifactId>
      <version>3.1.7</version>
    </dependency>
    <dependency>
      <groupId>io.apicurio</groupId>
      <artifactId>apicurio-registry-protobuf-serde-kafka</artifactId>
      <version>3.1.7</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
      </plugin>
    </plugins>
  </build>
</project>
