package dev.tidemark.controller.liveness;

import java.util.function.Consumer;
import org.apache.kafka.metadata.BrokerRegistration;

/** Checks whether a process listens at a broker's address. Used on one shard only. */
@FunctionalInterface
public interface BrokerProbe {
  /**
   * Tries to connect to the broker's inter-broker listener and closes the connection again. {@code
   * whenDone} is called exactly once, on that shard, possibly before this method returns.
   */
  void probe(BrokerRegistration broker, Consumer<Outcome> whenDone);

  /**
   * Like {@link #probe}, but from another machine, for a broker that has refused this one. The
   * outcome is {@code REFUSED} if there is no other machine to ask.
   */
  default void confirm(BrokerRegistration broker, Consumer<Outcome> whenDone) {
    whenDone.accept(Outcome.REFUSED);
  }

  /** The result of the connection attempt. */
  enum Outcome {
    /** The host refused the connection: nothing listens on the port. */
    REFUSED,
    /** The connection was accepted, or the attempt proved nothing (a timeout, no route). */
    UNCLEAR
  }

  /**
   * A probe for networks where a refused connection proves nothing: behind a proxy, NAT or
   * firewall.
   */
  static BrokerProbe none() {
    return (broker, whenDone) -> whenDone.accept(Outcome.UNCLEAR);
  }
}
