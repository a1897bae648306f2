package dev.tidemark.bench.rig;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** A bucket of a SeaweedFS on loopback. It needs {@code weed} and {@code rclone} on the PATH. */
public final class Bucket implements AutoCloseable {
  private static final String NAME = "bench";
  private static final String KEY = "bench-key";
  private static final String SECRET = "bench-secret";
  private static final int START_TIMEOUT_SECONDS = 90;
  private static final Pattern REQUESTS =
      Pattern.compile("(?m)^SeaweedFS_s3_request_total\\{.*type=\"(\\w+)\".*} (\\S+)$");

  private final Rig rig;
  private final Path directory;
  private final int port;
  private final int metricsPort;
  private final Process server;

  public Bucket(Rig rig) throws IOException, InterruptedException {
    this.rig = rig;
    directory = rig.newDirectory("bucket");
    port = rig.freePort();
    metricsPort = rig.freePort();
    Path users =
        Files.writeString(
            directory.resolve("users.json"),
            """
            {"identities": [{"name": "bench", "actions": ["Admin"],
              "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
            """
                .formatted(KEY, SECRET));
    List<String> command = new ArrayList<>(List.of("env", "weed", "server", "-s3"));
    command.addAll(List.of("-dir=" + directory, "-s3.config=" + users, "-master.telemetry=false"));
    command.addAll(List.of("-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-metricsIp=127.0.0.1"));
    command.addAll(List.of("-s3.port=" + port, "-metricsPort=" + metricsPort));
    command.addAll(List.of("-s3.port.iceberg=0", "-s3.port.grpc=" + rig.freePort()));
    command.addAll(List.of("-master.volumeSizeLimitMB=1024", "-volume.max=100"));
    command.addAll(List.of("-master.raftHashicorp", "-master.electionTimeout=1s")); // starts sooner
    command.add("-filer.localSocket=" + directory.resolve("filer.sock"));
    command.add("-s3.localSocket=" + directory.resolve("s3.sock"));
    for (String part : List.of("master", "volume", "filer")) {
      command.add("-" + part + ".port=" + rig.freePort());
      command.add("-" + part + ".port.grpc=" + rig.freePort());
    }
    server = rig.start(command, rig.log("seaweedfs"));
    awaitFirstWrite(users);
  }

  /** The first write allocates volumes, which must not count against the first side to write. */
  private void awaitFirstWrite(Path file) throws IOException, InterruptedException {
    long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_TIMEOUT_SECONDS);
    while (true) {
      try {
        upload(file, "first", "--retries=1", "--low-level-retries=1");
        return;
      } catch (IOException e) {
        if (!server.isAlive() || System.nanoTime() > endNs) {
          close();
          throw new IOException(
              "SeaweedFS takes no writes. Put weed and rclone on the PATH, or see "
                  + rig.log("seaweedfs"),
              e);
        }
        Thread.sleep(500);
      }
    }
  }

  /** The target of a backup under that prefix. */
  public String url(String prefix) {
    return "s3://" + NAME + "/" + prefix;
  }

  /** Precedes a command that is to reach this bucket, and no other host. */
  public List<String> environment() {
    return List.of(
        "env",
        "AWS_ENDPOINT_URL=http://127.0.0.1:" + port,
        "AWS_REGION=us-east-1",
        "AWS_ACCESS_KEY_ID=" + KEY,
        "AWS_SECRET_ACCESS_KEY=" + SECRET,
        "AWS_EC2_METADATA_DISABLED=true");
  }

  /** Copies files with {@code rclone}, by default with its own defaults. */
  public void upload(Path source, String prefix, String... options)
      throws IOException, InterruptedException {
    List<String> command = rclone("copy", port);
    command.addAll(List.of(options));
    command.addAll(List.of(source.toString(), ":s3:" + NAME + "/" + prefix));
    rig.run(command);
  }

  /** Reads all objects below a prefix with {@code rclone}, through a port that leads here. */
  public void download(String prefix, int viaPort) throws IOException, InterruptedException {
    List<String> command = rclone("cat", viaPort);
    command.addAll(List.of("--discard", ":s3:" + NAME + "/" + prefix));
    rig.run(command);
  }

  private List<String> rclone(String action, int viaPort) {
    List<String> command = new ArrayList<>(List.of("env", "-u", "AWS_CA_BUNDLE", "rclone", action));
    command.addAll(List.of("--config=" + directory.resolve("rclone.conf")));
    command.addAll(List.of("--s3-provider=SeaweedFS", "--s3-endpoint=http://127.0.0.1:" + viaPort));
    command.addAll(List.of("--s3-access-key-id=" + KEY, "--s3-secret-access-key=" + SECRET));
    return command;
  }

  public int port() {
    return port;
  }

  /** The requests that the server has answered so far, by its names for their types. */
  public Map<String, Double> requests() throws IOException {
    var url = URI.create("http://127.0.0.1:" + metricsPort + "/metrics").toURL();
    Map<String, Double> counts = new TreeMap<>();
    try (InputStream in = url.openConnection(Proxy.NO_PROXY).getInputStream()) {
      REQUESTS
          .matcher(new String(in.readAllBytes(), UTF_8))
          .results()
          .forEach(one -> counts.merge(one.group(1), Double.valueOf(one.group(2)), Double::sum));
    }
    return counts;
  }

  @Override
  public void close() {
    Rig.kill(server);
    Rig.delete(directory);
  }
}
