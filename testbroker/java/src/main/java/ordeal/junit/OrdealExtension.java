package ordeal.junit;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;

/** Implements {@link OrdealCluster}. */
final class OrdealExtension implements ParameterResolver, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  private static final ExtensionContext.Namespace NAMESPACE = ExtensionContext.Namespace.create(OrdealExtension.class);

  @Override
  public void beforeEach(ExtensionContext context) {
    SharedCluster shared = ofClass(context);
    SharedCluster own = isPerMethod(shared) ? new SharedCluster(shared.annotation) : shared;
    context.getStore(NAMESPACE).put(SharedCluster.class, own);
    own.beginTest();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    SharedCluster own = ofTest(context);
    if (own == null) { // an earlier extension has failed
      return;
    }
    own.endTest();
    if (isPerMethod(own)) {
      own.stop();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (SharedCluster.endsWith(context.getRequiredTestClass())) {
      ofClass(context).stop();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Cluster.class;
  }

  @Override
  public Cluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
    SharedCluster own = ofTest(context);
    if (own == null && isPerMethod(ofClass(context))) {
      throw new ParameterResolutionException("with Scope.METHOD, only tests, @BeforeEach and @AfterEach can take a Cluster");
    }
    return (own == null ? ofClass(context) : own).get();
  }

  private static SharedCluster ofTest(ExtensionContext context) {
    return context.getStore(NAMESPACE).get(SharedCluster.class, SharedCluster.class);
  }

  /** The class of an inherited nested test is not inside the annotated class, but its context is. */
  private static SharedCluster ofClass(ExtensionContext context) {
    return SharedCluster.of(context.getRequiredTestClass()).orElseGet(() -> ofClass(context.getParent().orElseThrow()));
  }

  private static boolean isPerMethod(SharedCluster shared) {
    return shared.annotation.scope() == OrdealCluster.Scope.METHOD;
  }
}
