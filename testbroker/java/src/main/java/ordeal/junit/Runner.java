package ordeal.junit;

import java.io.IOException;

/** Runs the nodes of a cluster: as local processes where that is possible, and otherwise in a container. */
interface Runner extends AutoCloseable {
  String IMAGE_PROPERTY = "ordeal.image";

  String controlUrl();

  String bootstrapServers();

  @Override
  void close();

  static Runner start(Options options) {
    String image = System.getProperty(IMAGE_PROPERTY, "");
    String obstacle = "the property " + IMAGE_PROPERTY + " names an image";
    if (image.isEmpty()) {
      try {
        return new ProcessRunner(Executable.find(), options);
      } catch (IOException error) {
        obstacle = error.getMessage();
      }
    }
    try {
      Class.forName("org.testcontainers.containers.GenericContainer", false, Runner.class.getClassLoader());
    } catch (ClassNotFoundException error) {
      throw new IllegalStateException(obstacle + ". To run the cluster in a container, add org.testcontainers:testcontainers.");
    }
    return new ContainerRunner(image.isEmpty() ? "ordeal:latest" : image, options);
  }
}
