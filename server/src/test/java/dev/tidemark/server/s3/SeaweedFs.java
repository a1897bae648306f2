package dev.tidemark.server.s3;

import dev.tidemark.env.ObjectStore;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Needed;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** An S3 server on loopback, with static keys and the bucket {@link #BUCKET}. */
public final class SeaweedFs implements AutoCloseable {
  public static final String BUCKET = "backups";
  public static final String KEY_ID = "writer";
  public static final String SECRET = "the-secret-of-the-tests";

  /** Has the same secret, and can only read. */
  public static final String READER_KEY_ID = "reader";

  private static final Path PROGRAM = Path.of("../.ci/tools/python/bin/weed").toAbsolutePath();
  private static final String IDENTITIES =
      """
      {"identities": [
        {"name": "writer", "actions": ["Admin", "Read", "List", "Write"],
         "credentials": [{"accessKey": "%s", "secretKey": "%s"}]},
        {"name": "reader", "actions": ["Read", "List"],
         "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
      """
          .formatted(KEY_ID, SECRET, READER_KEY_ID, SECRET);

  private final Path directory;
  private final Process process;
  private final int port;

  private SeaweedFs(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    List<String> command = new ArrayList<>(List.of(PROGRAM.toString(), "server", "-s3"));
    command.addAll(
        List.of(
            "-dir=" + directory,
            "-s3.config=" + Files.writeString(directory.resolve("s3.json"), IDENTITIES),
            "-ip=127.0.0.1",
            "-ip.bind=127.0.0.1",
            "-master.telemetry=false",
            "-master.raftHashicorp",
            "-master.electionTimeout=1s",
            "-master.volumeSizeLimitMB=4096",
            "-volume.max=64",
            "-volume.minFreeSpace=0",
            "-filer.localSocket=filer.sock",
            "-s3.localSocket=s3.sock",
            "-s3.port.iceberg=0"));
    List<Integer> ports = FreePorts.take(8);
    port = ports.get(0);
    var free = ports.iterator();
    for (String server : List.of("s3", "master", "volume", "filer")) {
      command.add("-%s.port=%d".formatted(server, free.next()));
      command.add("-%s.port.grpc=%d".formatted(server, free.next()));
    }
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
    process = builder.redirectErrorStream(true).redirectOutput(log().toFile()).start();
  }

  /** Returns once the bucket can be written. */
  public static SeaweedFs start(Path directory) throws Exception {
    Needed.of(Files.isExecutable(PROGRAM), "SeaweedFS, which .ci/install-tools installs");
    SeaweedFs server = new SeaweedFs(directory.toAbsolutePath());
    try (S3Client client = server.client()) {
      Await.until("SeaweedFS", () -> server.createBucket(client));
      return server;
    } catch (Exception | AssertionError e) {
      server.close();
      throw new AssertionError("SeaweedFS did not start:\n" + Files.readString(server.log()), e);
    }
  }

  private Path log() {
    return directory.resolve("weed.log");
  }

  private boolean createBucket(S3Client client) {
    if (!process.isAlive()) {
      throw new AssertionError("it has exited with " + process.exitValue());
    }
    try {
      if (client.listBuckets().buckets().isEmpty()) {
        client.createBucket(one -> one.bucket(BUCKET));
      }
      client.putObject(one -> one.bucket(BUCKET).key(".ready"), RequestBody.fromString("yes"));
      client.deleteObject(one -> one.bucket(BUCKET).key(".ready"));
      return true;
    } catch (SdkException e) {
      return false;
    }
  }

  S3Client client() throws S3SetupException {
    S3Config config = config(endpoint(), Duration.ofMinutes(1));
    return SdkClients.configure(S3Client.builder(), config, endpoint())
        .credentialsProvider(S3Credentials.of(config, environment()))
        .forcePathStyle(true)
        .build();
  }

  static S3Config config(URI endpoint, Duration timeout) {
    return new S3Config(
        S3Caller.COMMAND,
        endpoint,
        "us-east-1",
        S3Config.Credentials.ENV,
        null,
        null,
        null,
        null,
        timeout);
  }

  public URI endpoint() {
    return URI.create("http://127.0.0.1:" + port);
  }

  /** The target for {@code --to} and {@code --from}. */
  public String url(String prefix) {
    return "s3://" + BUCKET + "/" + prefix;
  }

  /** The variables with which a process reaches the bucket. */
  public Map<String, String> environment() {
    return Map.of(
        "AWS_ENDPOINT_URL",
        endpoint().toString(),
        "AWS_ACCESS_KEY_ID",
        KEY_ID,
        "AWS_SECRET_ACCESS_KEY",
        SECRET,
        "AWS_EC2_METADATA_DISABLED",
        "true");
  }

  /** The options with which a command reaches the bucket without any variable. */
  public List<String> options() throws IOException {
    return List.of(
        "--s3-endpoint", endpoint().toString(), "--s3-key-file", "" + keyFile(KEY_ID, SECRET));
  }

  public Path keyFile(String id, String secret) throws IOException {
    return Files.writeString(
        Files.createTempFile(directory, "keys", ""),
        "aws_access_key_id = %s%naws_secret_access_key = %s%n".formatted(id, secret));
  }

  public ObjectStore open(String prefix) throws S3SetupException {
    return S3ObjectStore.open(
        S3Location.parse(url(prefix)), config(endpoint(), Duration.ofMinutes(1)), environment());
  }

  /** Suspends the server, so that requests hang until {@link #thaw}. */
  public void freeze() throws IOException, InterruptedException {
    signal("STOP");
  }

  public void thaw() throws IOException, InterruptedException {
    signal("CONT");
  }

  private void signal(String name) throws IOException, InterruptedException {
    if (new ProcessBuilder("kill", "-" + name, "" + process.pid()).start().waitFor() != 0) {
      throw new IOException("SeaweedFS has ended; see " + log());
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
