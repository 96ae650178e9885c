// Kafka Streams with exactly-once: drops the orders of less than 100, and makes two postings of each other one.
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

public class Postings {
  public static void main(String[] arguments) {
    var builder = new StreamsBuilder();
    builder.stream(System.getenv("ORDEAL_INPUT_TOPIC"), Consumed.with(Serdes.String(), Serdes.String()))
        .filter((customer, order) -> order.matches(".*\"amount\":\\d{3}.*"))
        .flatMapValues(order -> List.of("{\"side\":\"debit\",\"order\":" + order + "}", "{\"side\":\"credit\",\"order\":" + order + "}"))
        .to(System.getenv("ORDEAL_OUTPUT_TOPIC"), Produced.with(Serdes.String(), Serdes.String()));
    var streams = new KafkaStreams(builder.build(), new StreamsConfig(Map.of(
        "application.id", "postings",
        "bootstrap.servers", System.getenv("ORDEAL_BOOTSTRAP_SERVERS"),
        "state.dir", System.getenv("ORDEAL_STATE_DIR"),
        "processing.guarantee", "exactly_once_v2")));
    streams.setStateListener((state, previous) -> {
      if (state == KafkaStreams.State.ERROR) {
        Runtime.getRuntime().halt(1);
      }
    });
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
