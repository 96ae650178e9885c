package ordeal.junit;

import java.lang.reflect.Modifier;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.platform.commons.support.AnnotationSupport;

/** The cluster of an annotation, which starts when it is first needed. JUnit and Spring both find it here. */
final class SharedCluster {
  private static final Map<Object, SharedCluster> BY_OWNER = new ConcurrentHashMap<>(); // a class, or the annotation of a whole run

  final OrdealCluster annotation;
  private Cluster cluster;
  private int runningTests;
  private boolean mayHaveFaults;

  SharedCluster(OrdealCluster annotation) {
    this.annotation = annotation;
  }

  static Optional<SharedCluster> of(Class<?> testClass) {
    return ownerOf(testClass).map(owner -> {
      OrdealCluster annotation = annotationOf(owner).orElseThrow();
      return BY_OWNER.computeIfAbsent(annotation.scope() == OrdealCluster.Scope.RUN ? annotation : owner, key -> new SharedCluster(annotation));
    });
  }

  /** Whether the cluster stops after the tests of this class. */
  static boolean endsWith(Class<?> testClass) {
    return annotationOf(testClass).filter(annotation -> annotation.scope() != OrdealCluster.Scope.RUN).isPresent();
  }

  /** Returns the class itself, or the innermost annotated one that it is nested in. */
  private static Optional<Class<?>> ownerOf(Class<?> testClass) {
    if (annotationOf(testClass).isPresent()) {
      return Optional.of(testClass);
    }
    boolean isInner = testClass.isMemberClass() && !Modifier.isStatic(testClass.getModifiers());
    return isInner ? ownerOf(testClass.getEnclosingClass()) : Optional.empty();
  }

  private static Optional<OrdealCluster> annotationOf(Class<?> testClass) {
    return AnnotationSupport.findAnnotation(testClass, OrdealCluster.class);
  }

  synchronized Cluster get() {
    if (cluster == null) {
      cluster = Options.of(annotation).start();
    }
    return cluster;
  }

  /** Faults are healed only now, because that would be wasted after the last test. */
  synchronized void beginTest() {
    if (runningTests++ == 0 && mayHaveFaults) {
      mayHaveFaults = false;
      get().heal();
    }
  }

  synchronized void endTest() {
    runningTests--;
    mayHaveFaults = cluster != null;
  }

  /** The cluster starts again if the tests are repeated. */
  synchronized void stop() {
    try (Cluster stopped = cluster) {
      cluster = null;
      mayHaveFaults = false;
    }
  }
}
