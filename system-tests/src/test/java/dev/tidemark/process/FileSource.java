package dev.tidemark.process;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.connect.file.FileStreamSourceConnector;
import org.apache.kafka.connect.runtime.Connect;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.distributed.DistributedHerder;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorInfo;
import org.apache.kafka.connect.util.FutureCallback;

/**
 * A Kafka Connect worker in distributed mode, so that its connectors and their positions are stored
 * in the cluster. It stores the positions five times a second.
 */
public final class FileSource implements AutoCloseable {
  static final String POSITIONS = "connect-offsets";

  private static final String STRINGS = "org.apache.kafka.connect.storage.StringConverter";

  private final Connect<DistributedHerder> worker;

  /** Starts the worker, and with it the connectors that the cluster has. */
  FileSource(String bootstrap) {
    Map<String, String> configs = new HashMap<>();
    configs.put("bootstrap.servers", bootstrap);
    configs.put("group.id", "connect");
    configs.put("listeners", "http://127.0.0.1:0");
    configs.put("plugin.discovery", "service_load");
    configs.put("key.converter", STRINGS);
    configs.put("value.converter", STRINGS);
    configs.put("offset.flush.interval.ms", "200");
    configs.put("offset.storage.topic", POSITIONS);
    configs.put("offset.storage.partitions", "1");
    configs.put("config.storage.topic", "connect-configs");
    configs.put("status.storage.topic", "connect-status");
    configs.put("status.storage.partitions", "1");
    // A new worker would wait five minutes for the return of one that has lost its connector.
    configs.put("scheduled.rebalance.max.delay.ms", "0");
    worker = new ConnectDistributed().startConnect(configs);
  }

  /** Adds a connector that writes each line of the file to the topic. */
  void follow(Path file, String topic) throws Exception {
    var created = new FutureCallback<Herder.Created<ConnectorInfo>>();
    Map<String, String> configs =
        Map.of(
            "name",
            topic,
            "connector.class",
            FileStreamSourceConnector.class.getName(),
            "file",
            file.toString(),
            "topic",
            topic,
            // After a full batch, the task keeps the rest of its buffer until the file grows.
            "batch.size",
            "1000000");
    worker.herder().putConnectorConfig(topic, configs, false, created);
    created.get(2, TimeUnit.MINUTES);
  }

  @Override
  public void close() {
    worker.stop();
  }
}
