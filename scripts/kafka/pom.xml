<?xml version="1.0" encoding="UTF-8"?>
<!-- Apache Kafka's server with all it needs, by coordinates. scripts/ordeal/targets/kafka/kafka_files.py copies the jars into the cache;
     nothing is compiled. The properties are given on the command line for other releases; these are the defaults. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>ordeal</groupId>
  <artifactId>kafka-under-test</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <properties>
    <kafka.version>4.4.0</kafka.version>
    <kafka.scala>2.13</kafka.scala>
    <logging.group>org.apache.logging.log4j</logging.group>
    <logging.artifact>log4j-slf4j-impl</logging.artifact>
    <logging.version>2.25.4</logging.version>
  </properties>
  <dependencies>
    <!-- Kafka's jars name the logging interface only; its distribution adds this, and so do we. First, so that its version of log4j counts. -->
    <dependency>
      <groupId>${logging.group}</groupId>
      <artifactId>${logging.artifact}</artifactId>
      <version>${logging.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_${kafka.scala}</artifactId>
      <version>${kafka.version}</version>
    </dependency>
  </dependencies>
  <profiles>
    <!-- Its command line tools; kept apart, since a node needs none of them. What else they name is for Connect's tools only. -->
    <profile>
      <id>tools</id>
      <dependencies>
        <dependency>
          <groupId>org.apache.kafka</groupId>
          <artifactId>kafka-tools</artifactId>
          <version>${kafka.version}</version>
          <exclusions>
            <exclusion>
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
