package ordeal.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Map;

/** Runs {@code ordeal-broker --cluster}, which ends with its standard input, and so also if the JVM is killed. */
final class ProcessRunner implements Runner {
  private final Process process;
  private final Map<?, ?> facts;

  ProcessRunner(Path executable, Options options) throws IOException {
    process = new ProcessBuilder(executable.toString(), "--cluster").redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try (var output = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8))) {
      String request = Json.write(Map.of("nodes", options.nodes, "topics", options.topics, "settings", options.settings));
      process.getOutputStream().write((request + "\n").getBytes(UTF_8));
      process.getOutputStream().flush();
      String line = output.readLine();
      if (line == null) {
        throw new IOException(executable + " exited at once with code " + process.onExit().join().exitValue());
      }
      facts = Control.checked(Json.parse(line));
    } catch (IOException | RuntimeException error) {
      process.destroy();
      throw error;
    }
  }

  @Override
  public String controlUrl() {
    return (String) facts.get("control");
  }

  @Override
  public String bootstrapServers() {
    return (String) facts.get("bootstrap");
  }

  @Override
  public void close() {
    try {
      process.getOutputStream().close();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
    process.onExit().join();
  }
}
