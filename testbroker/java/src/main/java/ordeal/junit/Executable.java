package ordeal.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.Locale;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Unpacks the broker from the jar of this platform, once per user and build. */
final class Executable {
  private static final String PROGRAM = "bin/ordeal-broker";

  private static Path unpacked;

  private Executable() {}

  static synchronized Path find() throws IOException {
    if (unpacked == null || !Files.exists(unpacked)) {
      unpacked = unpack().resolve(PROGRAM);
    }
    return unpacked;
  }

  private static Path unpack() throws IOException {
    String machine = System.getProperty("os.arch").replace("amd64", "x86_64");
    String platform = System.getProperty("os.name").toLowerCase(Locale.ROOT).replace(" ", "") + "-" + machine;
    String resource = "/ordeal/broker-" + platform;
    String digest;
    try (InputStream in = Executable.class.getResourceAsStream(resource + ".sha256")) {
      if (in == null) {
        throw new IOException("the class path has no ordeal-broker for " + platform);
      }
      digest = new String(in.readAllBytes(), UTF_8).strip();
    }
    Path directory = cache().resolve(digest);
    if (Files.exists(directory)) {
      return directory;
    }
    Path partial = Files.createTempDirectory(directory.getParent(), "partial");
    try (var archive = new ZipInputStream(new BufferedInputStream(Executable.class.getResourceAsStream(resource + ".zip")))) {
      for (ZipEntry entry; (entry = archive.getNextEntry()) != null; ) {
        Path file = partial.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(archive, file);
      }
      if (!partial.resolve(PROGRAM).toFile().setExecutable(true)) {
        throw new IOException(partial.resolve(PROGRAM) + " cannot be made executable");
      }
      return Files.move(partial, directory, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException error) {
      delete(partial);
      if (Files.exists(directory)) { // another JVM was faster
        return directory;
      }
      throw new IOException("ordeal-broker cannot be unpacked into " + directory + ": " + error, error);
    }
  }

  /** A fixed directory in /tmp could have been prepared by another user, so without a home this returns a new one. */
  private static Path cache() throws IOException {
    String given = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    Path cache = (given.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(given)).resolve("ordeal/broker");
    if (cache.isAbsolute() && (cache.toFile().mkdirs() || Files.isDirectory(cache)) && Files.isWritable(cache)) {
      return cache;
    }
    Path temporary = Files.createTempDirectory("ordeal-programs-");
    Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(temporary)));
    return temporary;
  }

  private static void delete(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : (Iterable<Path>) files.sorted(Comparator.reverseOrder())::iterator) {
        Files.delete(file);
      }
    } catch (IOException error) {
      System.err.println("ordeal: " + directory + " was not deleted: " + error);
    }
  }
}
