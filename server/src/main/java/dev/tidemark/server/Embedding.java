package dev.tidemark.server;

import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.log.journal.JournalReplay;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** Hooks for a broker that runs inside another program, such as a test. */
public interface Embedding {
  /** No hooks: the broker has its own process. */
  Embedding NONE = new Embedding() {};

  /**
   * Makes a file or directory durable. A journal is overwritten in place, so syncing its
   * modification time would add a write to each sync.
   */
  default void sync(Path path, FileChannel channel) throws IOException {
    channel.force(!JournalReplay.isJournalFile(String.valueOf(path.getFileName())));
  }

  /** Whether one sync of a whole volume may replace calls of {@link #sync}. */
  default boolean syncsVolumes() {
    return true;
  }

  /** Called after a file or directory was renamed, replacing any existing target. */
  default void onMoved(Path source, Path target) {}

  /** Called after a file, or a directory with its contents, was deleted. */
  default void onDeleted(Path path) {}

  /** Identifies the current boot of the machine; changes after a power loss. */
  default String bootId() {
    return BootId.read();
  }

  /** Returns the data shard for the broker to use: the given one, or a wrapper. */
  default Shard dataShard(Shard shard) {
    return shard;
  }

  /** Returns the control shard for the broker to use: the given one, or a wrapper. */
  default Shard controlShard(Shard shard) {
    return shard;
  }

  /** Wraps the dialer with which a shard connects to other nodes. */
  default Dialer wrapDialer(Shard from, Dialer dialer) {
    return dialer;
  }

  /** Wraps the acceptor that receives a listener's connections on the given shard. */
  default Connection.Acceptor wrapAcceptor(Shard on, Connection.Acceptor acceptor) {
    return acceptor;
  }
}
