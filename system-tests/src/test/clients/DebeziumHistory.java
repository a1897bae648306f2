import io.debezium.config.Configuration;
import io.debezium.relational.history.SchemaHistoryListener;
import io.debezium.storage.kafka.history.KafkaSchemaHistory;
import java.io.File;
import java.util.Map;

/**
 * Prints the statements of a schema history, which it creates if needed, and then records more.
 * Arguments: a client's config file, the topic, and the new statements.
 */
public class DebeziumHistory extends KafkaSchemaHistory {
  public static void main(String[] args) throws Exception {
    Configuration client = Configuration.load(new File(args[0]));
    Configuration.Builder config = Configuration.create();
    config.with(NAME, "debezium").with(TOPIC, args[1]).with(RECOVERY_POLL_INTERVAL_MS, 500);
    config.with(KAFKA_QUERY_TIMEOUT_MS, 60_000);
    config.with(BOOTSTRAP_SERVERS, client.getString("bootstrap.servers"));
    for (String key : client.keys()) {
      config.with("schema.history.internal.producer." + key, client.getString(key));
      config.with("schema.history.internal.consumer." + key, client.getString(key));
    }
    var history = new DebeziumHistory();
    history.configure(config.build(), null, SchemaHistoryListener.NOOP, true);
    history.start();
    try {
      if (history.exists()) {
        history.recoverRecords(one -> System.out.println(one.document().getString("ddl")));
      } else {
        history.initializeStorage();
      }
      for (int i = 2; i < args.length; i++) {
        history.record(Map.of("server", "db"), Map.of("position", args[i]), "shop", args[i]);
      }
    } finally {
      history.stop();
    }
  }
}
