package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Directory;
import dev.tidemark.server.fs.LogDirLock;
import dev.tidemark.server.join.NodeJoin;
import dev.tidemark.server.join.StoredConfigs;
import dev.tidemark.server.sasl.ScramArguments;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The steps that tidemark.form and tidemark.join add to a node's startup. */
public final class JoiningStart {
  private static final Logger LOG = LoggerFactory.getLogger(JoiningStart.class);

  private JoiningStart() {}

  /**
   * Forms or joins the cluster if the node is empty, and returns the configs to start it with.
   *
   * @param scram the first users of a new cluster, in the syntax of {@code --add-scram}
   */
  public static Map<String, String> prepare(Map<String, String> properties, List<String> scram)
      throws IOException, InterruptedException {
    BrokerConfig config = BrokerConfig.parse(withStored(properties));
    if (!scram.isEmpty() && config.cluster().join().founders().isEmpty()) {
      LOG.warn("SCRAM users are added only when a cluster is formed; use 'tidemark user set'.");
    }
    if (NodeJoin.isPending(config)) {
      List<ApiMessageAndVersion> users = scram.isEmpty() ? List.of() : ScramArguments.parse(scram);
      List<Directory> logDirs = BrokerProcess.createLogDirs(config);
      List<LogDirLock> locks = BrokerProcess.lock(logDirs);
      try {
        NodeJoin.run(config, logDirs, users, founder -> FounderListener.open(config, founder));
      } finally {
        for (LogDirLock lock : locks) {
          lock.close();
        }
      }
    } else if (config.cluster().join().isEnabled()) {
      NodeJoin.findControllers(config);
    }
    return withStored(properties);
  }

  private static Map<String, String> withStored(Map<String, String> properties) {
    Map<String, String> all = new TreeMap<>(properties);
    all.putAll(StoredConfigs.missingIn(properties));
    return all;
  }
}
