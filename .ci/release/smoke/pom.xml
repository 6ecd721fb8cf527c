<?xml version="1.0" encoding="UTF-8"?>
<!-- The drop-in depends on all other artifacts of the kit, and on Kafka's client. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>smoke</groupId>
  <artifactId>smoke</artifactId>
  <version>1</version>

  <repositories>
    <repository>
      <id>pyralog</id>
      <url>${project.baseUri}pyralog-maven</url>
    </repository>
  </repositories>
  <dependencies>
    <dependency>
      <groupId>${pyralog.group}</groupId>
      <artifactId>pyralog-spring-dropin</artifactId>
      <version>${pyralog.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <configuration>
          <outputFile>class-path.txt</outputFile>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
