package dev.tidemark.cli.node;

import dev.tidemark.server.Embedding;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parameters for starting one node.
 *
 * @param configs the configs, as in server.properties
 * @param format how to format empty log directories; null to reject them
 */
public record NodeStart(Map<String, String> configs, @Nullable FormatOptions format) {
  public BrokerProcess start() throws IOException, InterruptedException {
    return BrokerProcess.start(configs, format);
  }

  BrokerProcess startWithoutClients() throws IOException, InterruptedException {
    return BrokerProcess.startWithoutClients(configs, format, Embedding.NONE);
  }

  /** Replaces port 0 in a development broker's configs with the ports that it bound. */
  NodeStart onPortsOf(BrokerProcess broker) {
    Map<String, String> pinned = new LinkedHashMap<>(configs);
    Map.of("listeners", broker.port(), "tidemark.http.listener", broker.httpPort())
        .forEach((key, port) ->
            pinned.computeIfPresent(key, (same, value) -> value.replaceFirst(":0\\b", ":" + port)));
    return new NodeStart(pinned, format);
  }
}
