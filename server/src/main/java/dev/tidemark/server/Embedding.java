package dev.tidemark.server;

import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** What is different for a broker that is a part of another program, such as a test. */
public interface Embedding {
  /** A process of its own. */
  Embedding NONE = new Embedding() {};

  /** Has the disk keep a file or a folder as it is now, whatever becomes of the power. */
  default void sync(Path path, FileChannel channel) throws IOException {
    channel.force(true);
  }

  /** The same for all in a folder at once; false where that is not possible. */
  default boolean syncAll(Path folder) {
    return VolumeSync.of(folder);
  }

  /** A file or directory has been renamed, and has replaced what had that name. */
  default void onMoved(Path source, Path target) {}

  /** A file, or a directory with all it held, has been deleted. */
  default void onDeleted(Path path) {}

  /** Which run of the machine this is: after a loss of power it is another. */
  default String bootId() {
    return BootId.read();
  }

  /** What the broker takes for its data shard: that or one that passes on to it. */
  default Shard dataShard(Shard shard) {
    return shard;
  }

  /** The same for its control shard. */
  default Shard controlShard(Shard shard) {
    return shard;
  }

  /** Stands between a shard and what calls other nodes for it. */
  default Dialer calls(Shard from, Dialer dialer) {
    return dialer;
  }

  /** Stands between a listener's connections and the node, on their shard. */
  default Connection.Acceptor accepts(Shard on, Connection.Acceptor acceptor) {
    return acceptor;
  }
}
