package dev.tidemark.cli.node;

import dev.tidemark.server.node.BrokerProcess;
import java.io.IOException;
import java.util.Optional;

/** The brokers of a development cluster; their ids start at 1. */
public interface DevBrokers {
  int count();

  /** How many of the first brokers are voters. */
  int voters();

  /** Returns the broker, or empty while it is killed. */
  Optional<BrokerProcess> running(int id);

  /** Kills a broker as a crash would. Does nothing if it is down. */
  void kill(int id) throws IOException, InterruptedException;

  /** Restarts a killed broker on its old ports. Does nothing if it is running. */
  void restart(int id) throws IOException, InterruptedException;
}
