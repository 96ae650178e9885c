package ordeal.junit;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The JSON of the control API. A library would be a dependency that can conflict with the application's. */
final class Json {
  private final String text;
  private int at;

  private Json(String text) {
    this.text = text;
  }

  /** Takes maps, strings, numbers, booleans and null. */
  static String write(Object value) {
    if (value instanceof Map) {
      return ((Map<?, ?>) value).entrySet().stream().map(entry -> write(entry.getKey()) + ":" + write(entry.getValue()))
          .collect(Collectors.joining(",", "{", "}"));
    }
    if (!(value instanceof String)) {
      return String.valueOf(value);
    }
    StringBuilder quoted = new StringBuilder("\"");
    for (char letter : ((String) value).toCharArray()) {
      quoted.append(letter < ' ' || letter == '"' || letter == '\\' ? String.format("\\u%04x", (int) letter) : letter);
    }
    return quoted.append('"').toString();
  }

  /** Reads what the test broker writes, which has no white space between values and only whole numbers. */
  static Object parse(String text) {
    try {
      return new Json(text).value();
    } catch (IndexOutOfBoundsException | NumberFormatException error) {
      throw new IllegalStateException("the test broker sent something unexpected: " + text, error);
    }
  }

  private Object value() {
    if (skips("{")) {
      Map<Object, Object> object = new LinkedHashMap<>();
      for (; !skips("}"); skips(",")) {
        Object key = value();
        skips(":");
        object.put(key, value());
      }
      return object;
    }
    if (skips("[")) {
      List<Object> array = new ArrayList<>();
      for (; !skips("]"); skips(",")) {
        array.add(value());
      }
      return array;
    }
    if (skips("\"")) {
      return restOfString();
    }
    int start = at;
    while (",]}".indexOf(text.charAt(at)) < 0) {
      at++;
    }
    return Long.valueOf(text.substring(start, at));
  }

  private String restOfString() {
    StringBuilder found = new StringBuilder();
    while (!skips("\"")) {
      if (skips("\\u")) {
        found.append((char) Integer.parseInt(text.substring(at, at += 4), 16));
      } else if (skips("\\")) {
        found.append("\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(text.charAt(at++))));
      } else {
        found.append(text.charAt(at++));
      }
    }
    return found.toString();
  }

  private boolean skips(String expected) {
    boolean isNext = text.startsWith(expected, at);
    at += isNext ? expected.length() : 0;
    return isNext;
  }
}
