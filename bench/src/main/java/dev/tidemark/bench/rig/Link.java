package dev.tidemark.bench.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/** A Tidemark cluster's link, with its default settings. */
public record Link(Rig rig, Tidemark release, Cluster source, Cluster target) implements Copier {
  private static final String NAME = "source";

  /** Writes the link's file, and returns the config that the target's nodes need to find it. */
  public static Map<String, String> nodeConfig(Rig rig, Cluster source) throws IOException {
    Path directory = rig.newDirectory("links");
    Files.writeString(
        directory.resolve(NAME + ".properties"), "bootstrap.servers=" + source.bootstrapServers());
    return Map.of("tidemark.link.config.dir", directory.toString());
  }

  public void create() throws IOException, InterruptedException {
    runWithSource("create", List.of("--topics", Topics.PREFIX + ".*", "--groups", ".*"));
  }

  /** Runs a planned promotion, which fails if the source has a record that the mirrors lack. */
  public void promote(List<String> topics) throws IOException, InterruptedException {
    runWithSource("promote", topics);
  }

  private void runWithSource(String subcommand, List<String> arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(release.launcher(), "link", subcommand, NAME));
    command.addAll(arguments);
    command.addAll(List.of("--bootstrap-server", target.bootstrapServers()));
    command.addAll(List.of("--source-bootstrap-server", source.bootstrapServers()));
    rig.run(command);
  }

  @Override
  public void pause() throws Exception {
    setRate(0);
  }

  @Override
  public void resume() throws Exception {
    setRate(Long.MAX_VALUE);
  }

  /** Not by {@code link alter}, whose JVM would start within the measured time. */
  private void setRate(long bytesPerSecond) throws Exception {
    var rate = new ConfigEntry("tidemark.link." + NAME + ".rate", String.valueOf(bytesPerSecond));
    target
        .admin()
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.BROKER, ""),
                List.of(new AlterConfigOp(rate, AlterConfigOp.OpType.SET))))
        .all()
        .get();
  }

  @Override
  public Usage usage() throws IOException {
    return target.usage();
  }

  @Override
  public void close() {}
}
