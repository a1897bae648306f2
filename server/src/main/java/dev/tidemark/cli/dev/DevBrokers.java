package dev.tidemark.cli.dev;

import dev.tidemark.server.BrokerProcess;
import java.io.IOException;
import java.util.Optional;

/** The brokers of a development cluster; their ids start at 1. */
public interface DevBrokers {
  int count();

  /** How many of the first brokers are voters. */
  int voters();

  /** Empty while that broker is killed. */
  Optional<BrokerProcess> running(int id);

  /** Ends a broker as a crash would; without effect if it is down. */
  void kill(int id) throws IOException, InterruptedException;

  /** Starts a killed broker on its old ports; without effect if it runs. */
  void restart(int id) throws IOException, InterruptedException;
}
