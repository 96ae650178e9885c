<?xml version="1.0" encoding="UTF-8"?>
<!-- Tests of three defects, against Apache Kafka's published jars. `mvn test` fails; -Dfix=FILE.btm loads a rule that fixes one of them.
     The tests use internal classes, some of which are in other packages before 4.4. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>fixes</artifactId>
  <version>1</version>
  <properties>
    <kafka.version>4.4.0</kafka.version>
    <byteman.version>4.0.27</byteman.version>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>${kafka.version}</version></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>6.1.3</version></dependency>
    <dependency><groupId>org.mockito</groupId><artifactId>mockito-core</artifactId><version>5.25.0</version></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
    </plugins>
  </build>
  <profiles>
    <profile>
      <id>fix</id>
      <activation><property><name>fix</name></property></activation>
      <properties>
        <byteman.jar>${settings.localRepository}/org/jboss/byteman/byteman/${byteman.version}/byteman-${byteman.version}.jar</byteman.jar>
        <argLine>"-javaagent:${byteman.jar}=script:${fix}"</argLine>
      </properties>
      <dependencies>
        <dependency><groupId>org.jboss.byteman</groupId><artifactId>byteman</artifactId><version>${byteman.version}</version></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
