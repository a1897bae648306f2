package dev.tidemark.bench.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** One MirrorMaker 2 process in dedicated mode, with the JVM flags of its script. */
public final class MirrorMaker implements Copier {
  /** The latest release of connect-mirror that Maven resolves; it brings its own clients. */
  public static final String VERSION = "4.3.2";

  private final Rig rig;
  private final Cluster target;
  private final Path log;
  private final Process process;

  /** Starts the process, without waiting for it. It copies the topics that exist by then. */
  public MirrorMaker(Rig rig, Cluster source, Cluster target)
      throws IOException, InterruptedException {
    this.rig = rig;
    this.target = target;
    Path directory = rig.newDirectory("MirrorMaker");
    this.log = rig.log(directory.getFileName().toString());
    // It copies nothing but records, and is tuned for throughput: a task per core, and producer
    // batches of 256 KiB instead of 16. The long session timeout outlasts a pause.
    Path config =
        Files.writeString(
            directory.resolve("mm2.properties"),
            """
            clusters=source,target
            source.bootstrap.servers=%s
            target.bootstrap.servers=%s
            source->target.enabled=true
            source->target.topics=%s.*
            replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
            emit.heartbeats.enabled=false
            emit.checkpoints.enabled=false
            emit.offset-syncs.enabled=false
            sync.topic.acls.enabled=false
            tasks.max=%d
            target.producer.batch.size=262144
            target.session.timeout.ms=300000
            target.plugin.discovery=service_load
            replication.factor=1
            config.storage.replication.factor=1
            offset.storage.replication.factor=1
            status.storage.replication.factor=1
            """
                .formatted(
                    source.bootstrapServers(),
                    target.bootstrapServers(),
                    Topics.PREFIX,
                    Runtime.getRuntime().availableProcessors()));
    List<String> command = new ArrayList<>(List.of(Rig.jdkTool("java"), "-Xms256M", "-Xmx2G"));
    command.addAll(Kafka.COMMON_FLAGS);
    command.addAll(Kafka.logFlags(Kafka.extractLogConfig(rig), log));
    command.addAll(List.of("-cp", Kafka.classPath(rig, "mirror-maker", "connect-mirror", VERSION)));
    command.addAll(List.of("org.apache.kafka.connect.mirror.MirrorMaker", config.toString()));
    this.process = rig.start(command, log);
  }

  @Override
  public Cluster target() {
    return target;
  }

  /** Freezes the process, since dedicated mode has no request that pauses a connector. */
  @Override
  public void pause() throws IOException, InterruptedException {
    rig.signal(process, "STOP");
  }

  @Override
  public void resume() throws IOException, InterruptedException {
    rig.signal(process, "CONT");
  }

  @Override
  public Usage usage() throws IOException {
    if (!process.isAlive()) {
      throw new IOException("MirrorMaker exited; see " + log);
    }
    return target.usage().plus(Usage.of(List.of(process.pid())));
  }

  @Override
  public void close() {
    Rig.kill(process);
  }
}
