package ordeal.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Calls the control API of a test broker. */
final class Control {
  private static final Long BAD_REQUEST = 400L;
  private static final Long NOT_FIRED = 409L;

  private final String url;

  Control(String url) {
    this.url = url;
  }

  Map<?, ?> call(String route, Map<String, ?> arguments) {
    try {
      var connection = (HttpURLConnection) URI.create(url + "/" + route).toURL().openConnection(Proxy.NO_PROXY);
      byte[] body = Json.write(arguments).getBytes(UTF_8);
      connection.setDoOutput(true);
      connection.setFixedLengthStreamingMode(body.length); // otherwise Java repeats a request whose connection has failed
      try (OutputStream out = connection.getOutputStream()) {
        out.write(body);
      }
      boolean isOk = connection.getResponseCode() == HttpURLConnection.HTTP_OK;
      try (InputStream in = isOk ? connection.getInputStream() : connection.getErrorStream()) {
        return checked(Json.parse(new String(in.readAllBytes(), UTF_8)));
      }
    } catch (IOException error) {
      throw new IllegalStateException("the cluster does not respond to " + route + "; it may have been closed", error);
    }
  }

  /** Throws the error that a message of the test broker reports, if it has one. */
  static Map<?, ?> checked(Object message) {
    Map<?, ?> fields = (Map<?, ?>) message;
    if (!fields.containsKey("error")) {
      return fields;
    }
    String text = Stream.of("error", "hint", "detail").map(name -> Objects.toString(fields.get(name), ""))
        .filter(part -> !part.isEmpty()).collect(Collectors.joining("\n"));
    if (NOT_FIRED.equals(fields.get("status"))) {
      throw new AssertionError(text);
    }
    throw BAD_REQUEST.equals(fields.get("status")) ? new IllegalArgumentException(text) : new IllegalStateException(text);
  }
}
