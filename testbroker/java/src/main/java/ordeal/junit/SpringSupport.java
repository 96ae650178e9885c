package ordeal.junit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Gives a Spring test's context the bootstrap servers and the {@link Cluster} as a bean. Only Spring loads this class. */
public final class SpringSupport implements ContextCustomizerFactory, TestExecutionListener {
  @Override
  public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    return SharedCluster.of(testClass).map(Customizer::new).orElse(null);
  }

  /** A cached context would keep reconnecting to a cluster that has stopped. */
  @Override
  public void afterTestClass(TestContext context) {
    if (SharedCluster.endsWith(context.getTestClass()) && context.hasApplicationContext()) {
      context.markApplicationContextDirty(DirtiesContext.HierarchyMode.EXHAUSTIVE);
    }
  }

  /** It is part of the key by which Spring caches contexts, so only the tests of one cluster share a context. */
  private static final class Customizer implements ContextCustomizer {
    private final SharedCluster shared;

    Customizer(SharedCluster shared) {
      if (shared.annotation.scope() == OrdealCluster.Scope.METHOD) {
        throw new IllegalArgumentException("@OrdealCluster: Scope.METHOD cannot be used with Spring, whose context outlives a test");
      }
      this.shared = shared;
    }

    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      Map<String, Object> properties = new HashMap<>();
      for (String name : shared.annotation.springProperties()) {
        properties.put(name, shared.get().bootstrapServers());
      }
      context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("ordeal", properties));
      context.getBeanFactory().registerSingleton("ordealCluster", shared.get()); // Spring does not close such a bean
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Customizer && ((Customizer) other).shared == shared;
    }

    @Override
    public int hashCode() {
      return shared.hashCode();
    }
  }
}
