// A Kafka Streams application. Its argument is the processing.guarantee: exactly_once_v2 or at_least_once.
import java.util.Locale;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

public class Streams {
  public static void main(String[] arguments) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", System.getenv("ORDEAL_BOOTSTRAP_SERVERS"));
    settings.put("application.id", System.getenv("ORDEAL_GROUP_ID"));
    settings.put("state.dir", System.getenv("ORDEAL_STATE_DIR"));
    settings.put("processing.guarantee", arguments[0]);
    settings.put("commit.interval.ms", "500");
    settings.put("session.timeout.ms", "6000");
    settings.put("heartbeat.interval.ms", "1000");

    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(System.getenv("ORDEAL_INPUT_TOPIC"), Consumed.with(Serdes.String(), Serdes.String()))
        .mapValues(order -> order.toUpperCase(Locale.ROOT))
        .to(System.getenv("ORDEAL_OUTPUT_TOPIC"), Produced.with(Serdes.String(), Serdes.String()));

    KafkaStreams streams = new KafkaStreams(builder.build(), settings);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
