<?xml version="1.0" encoding="UTF-8"?>
<!-- An application that knows Tidemark only from a release directory. The test passes the versions. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>shop</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <repositories>
    <repository>
      <id>tidemark</id>
      <url>file://${project.basedir}/../release/maven</url>
      <releases><checksumPolicy>fail</checksumPolicy></releases>
    </repository>
  </repositories>

  <dependencies>
    <dependency><groupId>dev.tidemark</groupId><artifactId>tidemark-client</artifactId><version>${tidemark.version}</version></dependency>
    <dependency><groupId>dev.tidemark</groupId><artifactId>tidemark-testkit</artifactId><version>${tidemark.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>${junit.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-resources-plugin</artifactId><version>${resources-plugin.version}</version></plugin>
      <plugin><artifactId>maven-compiler-plugin</artifactId><version>${compiler-plugin.version}</version></plugin>
      <plugin><artifactId>maven-surefire-plugin</artifactId><version>${surefire-plugin.version}</version></plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>spring</id>
      <dependencies>
        <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-kafka</artifactId><version>${spring-boot.version}</version></dependency>
        <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
