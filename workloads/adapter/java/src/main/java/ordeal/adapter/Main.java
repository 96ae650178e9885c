package ordeal.adapter;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The adapter for Apache Kafka's Java client. It reads commands and dispatches each to the client that it names.
 *
 * <p>Nothing here waits for a broker. Each client has its own thread, so a stuck client does not block the others.
 */
public final class Main {
    static final int PROTOCOL = 1;
    static final ObjectMapper JSON = new ObjectMapper();

    private final Out out;
    private final Map<Long, Host> hosts = new HashMap<>();

    private Main(Out out) {
        this.out = out;
    }

    public static void main(String[] arguments) throws IOException {
        PrintStream stdout = System.out;
        System.setOut(System.err); // library output must not mix with protocol messages
        Out out = new Out(stdout);
        out.start();
        new Main(out).serve();
        out.finish();
        Runtime.getRuntime().halt(0); // also ends the threads of stuck clients
    }

    private void serve() throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8), 1 << 18);
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            JsonNode command = JSON.readTree(line);
            String name = command.path("cmd").asText();
            if (name.equals("shutdown")) {
                return;
            }
            try {
                perform(name, command);
            } catch (RuntimeException error) {
                out.error(command, Errors.text(error));
            }
        }
    }

    private void perform(String name, JsonNode command) {
        long id = command.path("id").asLong(-1);
        switch (name) {
            case "hello" -> hello();
            case "ping" -> out.event("pong");
            case "producer" -> add(id, new ProducerHost(id, config(command), out));
            case "consumer" -> add(id, new ConsumerHost(id, config(command), out));
            case "share_consumer" -> add(id, shareHost(id, config(command)));
            case "acknowledge", "configure", "send", "assign", "seek", "poll", "subscribe", "commit_offsets", "fetch_offsets", "leave", "init", "begin", "send_offsets",
                "commit", "abort", "close" -> {
                Host host = name.equals("close") ? hosts.remove(id) : hosts.get(id);
                if (host == null) {
                    throw new IllegalArgumentException("unknown client " + id);
                }
                if (name.equals("send_offsets") && host instanceof ProducerHost producer) {
                    producer.commitsFor((ConsumerHost) hosts.get(command.path("consumer").asLong()));
                }
                host.accept(name, command);
            }
            default -> throw new IllegalArgumentException("unknown command");
        }
    }

    private void hello() {
        ObjectNode hello = JSON.createObjectNode().put("event", "hello").put("protocol", PROTOCOL);
        hello.put("client", "java").put("library", "kafka-clients").put("version", version());
        hello.put("runtime", System.getProperty("java.vm.name") + " " + System.getProperty("java.version"));
        hello.putArray("features").add("groups").add("transactions");
        if (Main.class.getResource("ShareHost.class") != null) {
            hello.withArray("features").add("shares");
        }
        ObjectNode versions = hello.putObject("protocol_versions");
        for (ApiKeys api : ApiKeys.clientApis()) {
            versions.putArray(api.name).add(api.oldestVersion()).add(api.latestVersion());
        }
        out.put(hello);
    }

    /** Reads the version from the library's jar, because the class that parses it has moved between releases. */
    private static String version() {
        Properties properties = new Properties();
        try (InputStream in = KafkaProducer.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            properties.load(in);
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
        return properties.getProperty("version");
    }

    /** ShareHost is omitted from builds whose client has no share groups. */
    private Host shareHost(long id, Map<String, Object> config) {
        try {
            return (Host) Class.forName("ordeal.adapter.ShareHost").getDeclaredConstructors()[0].newInstance(id, config, out);
        } catch (ReflectiveOperationException error) {
            throw new IllegalArgumentException(Errors.text(error.getCause() != null ? error.getCause() : error), error);
        }
    }

    private void add(long id, Host host) {
        hosts.put(id, host);
        host.start();
        out.event("ready", id);
    }

    private static Map<String, Object> config(JsonNode command) {
        Map<String, Object> config = new HashMap<>();
        command.path("config").fields().forEachRemaining(entry -> config.put(entry.getKey(), entry.getValue().asText()));
        config.replace("sasl.login.callback.handler.class", "ordeal.adapter.TokenFile");
        return config;
    }
}
