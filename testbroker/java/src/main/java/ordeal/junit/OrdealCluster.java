package ordeal.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a cluster for the tests of a class. Its constructor, its tests and its lifecycle methods can take a {@link Cluster}.
 *
 * <p>The faults that a test leaves are healed before the next test, unless another one is still running on that cluster.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(OrdealExtension.class)
public @interface OrdealCluster {
  /** Which tests share a cluster. */
  enum Scope {
    /** None do, so tests with faults can run in parallel. It cannot be used with Spring. */
    METHOD,
    /** Those of the class, and of its nested classes. */
    CLASS,
    /** Those of all classes with an equal annotation, until the JVM exits. */
    RUN
  }

  /** The number of nodes, from 1 to 7. */
  int nodes() default 1;

  /** The topics to create, each as NAME or NAME:PARTITIONS. Others are created on first use. */
  String[] topics() default {};

  /** Settings of the brokers, each as KEY=VALUE with Kafka's names. */
  String[] settings() default {};

  /** A release of Apache Kafka, such as "3.4", whose API versions and features are the newest that clients get. */
  String kafka() default "";

  Scope scope() default Scope.CLASS;

  /** The properties of a Spring test's environment that get the bootstrap servers. */
  String[] springProperties() default {"spring.kafka.bootstrap-servers", "spring.embedded.kafka.brokers"};
}
