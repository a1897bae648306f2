package dev.tidemark.server.registry;

import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.LocalBroker;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Creates a broker's {@link NodeRegistry} when it is first needed. Thread-safe. */
public final class LazyRegistry implements AutoCloseable {
  private final LocalBroker local;
  private final Supplier<Executor> background;
  private @Nullable NodeRegistry registry;

  public LazyRegistry(LocalBroker local, Supplier<Executor> background) {
    this.local = local;
    this.background = background;
  }

  public boolean isOn() {
    return local.config().schemasListener().isPresent();
  }

  /** Throws a 404 error if the registry is off. */
  public synchronized NodeRegistry get() {
    if (!isOn()) {
      throw new HttpException(
          HttpResponseStatus.NOT_FOUND,
          "REGISTRY_OFF",
          "The schema registry is off on this node. Set tidemark.schemas.listener on the brokers.");
    }
    if (registry == null) {
      registry = new NodeRegistry(local, background.get());
    }
    return registry;
  }

  @Override
  public synchronized void close() {
    if (registry != null) {
      registry.close();
    }
  }
}
