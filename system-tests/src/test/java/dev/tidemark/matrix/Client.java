package dev.tidemark.matrix;

import dev.tidemark.migration.JavaProgram;
import dev.tidemark.migration.MavenClassPath;
import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** A client library in one version, with what its default configs promise. */
enum Client {
  JAVA_3_4("kafka-clients", "3.4", Default.ACKS_ALL, Default.IDEMPOTENCE),
  JAVA_3_9("kafka-clients", "3.9", Default.ACKS_ALL, Default.IDEMPOTENCE),
  JAVA_4_4("kafka-clients", "4.4", Default.ACKS_ALL, Default.IDEMPOTENCE),
  OLD_LIBRDKAFKA("librdkafka", "2.0", Default.ACKS_ALL, Default.READ_COMMITTED),
  LIBRDKAFKA("librdkafka", "2.14", Default.ACKS_ALL, Default.READ_COMMITTED),
  OLD_KAFKA_PYTHON("kafka-python", "2.0"),
  KAFKA_PYTHON("kafka-python", "2.3"),
  KAFKAJS("KafkaJS", "2.2", Default.ACKS_ALL, Default.READ_COMMITTED),
  /** Debian does not keep earlier versions, so those of the Go clients cannot be pinned. */
  KAFKA_GO("kafka-go", ""),
  SARAMA("Sarama", "");

  enum Default {
    ACKS_ALL,
    IDEMPOTENCE,
    READ_COMMITTED
  }

  private static final Path TOOLS = Path.of("../.ci/tools").toAbsolutePath();
  private static final Path DRIVERS = Path.of("src/test/clients/matrix").toAbsolutePath();
  private static final String DEBIAN_PYTHON = "/usr/bin/python3";
  private static final Duration GO_BUILD_TIMEOUT = Duration.ofMinutes(10);

  private final String library;
  private final String version;

  @SuppressWarnings("ImmutableEnumChecker") // Set.of
  private final Set<Default> defaults;

  Client(String library, String version, Default... defaults) {
    this.library = library;
    this.version = version;
    this.defaults = Set.of(defaults);
  }

  boolean has(Default promise) {
    return defaults.contains(promise);
  }

  /** The start of the version that its driver must report; empty if it reports none. */
  String version() {
    return version;
  }

  /** The topic that its producer writes, and the name of its group. */
  String topic() {
    return "by-" + name();
  }

  /** The command of its driver, without arguments. This downloads or builds what is missing. */
  ProcessBuilder driver() throws Exception {
    return switch (this) {
      case JAVA_3_4 -> java(classPathWith("3.4.1"));
      case JAVA_3_9 -> java(classPathWith("3.9.1"));
      case JAVA_4_4 -> java(System.getProperty("java.class.path"));
      case OLD_LIBRDKAFKA, LIBRDKAFKA -> python(DRIVERS.resolve("librdkafka_driver.py"));
      case OLD_KAFKA_PYTHON, KAFKA_PYTHON -> python(DRIVERS.resolve("kafka_python_driver.py"));
      case KAFKAJS -> node();
      case KAFKA_GO, SARAMA -> go();
    };
  }

  private static String classPathWith(String release) throws Exception {
    return MavenClassPath.of(List.of("org.apache.kafka:kafka-clients:" + release))
        + File.pathSeparator
        + Path.of(JavaDriver.class.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  private static ProcessBuilder java(String classPath) {
    return JavaProgram.command(classPath, JavaDriver.class.getName());
  }

  /** Runs a script with the interpreter that has this client. */
  ProcessBuilder python(Path script) throws Exception {
    if (this != OLD_LIBRDKAFKA && this != OLD_KAFKA_PYTHON) {
      return new ProcessBuilder(tool("python/bin/python"), "-B", script.toString());
    }
    String check = DEBIAN_PYTHON + " -c 'import confluent_kafka, kafka'";
    Needed.of(
        Ran.of(new ProcessBuilder("sh", "-c", check), "").exitCode() == 0,
        "Debian's python3-confluent-kafka and python3-kafka");
    return new ProcessBuilder(DEBIAN_PYTHON, "-B", script.toString());
  }

  private static ProcessBuilder node() {
    var command = new ProcessBuilder("node", DRIVERS.resolve("kafkajs_driver.cjs").toString());
    command.environment().put("NODE_PATH", tool("node_modules"));
    return command;
  }

  private ProcessBuilder go() throws Exception {
    String _ = tool("go/installed");
    String program = Path.of("target/go-driver").toAbsolutePath().toString();
    var build = new ProcessBuilder(TOOLS.resolveSibling("go").toString(), "build", "-o", program);
    Ran.of(build.directory(DRIVERS.resolve("go").toFile()), "", GO_BUILD_TIMEOUT).requireSuccess();
    return new ProcessBuilder(program, library);
  }

  private static String tool(String path) {
    Needed.of(Files.exists(TOOLS.resolve(path)), "the clients of .ci/install");
    return TOOLS.resolve(path).toString();
  }

  @Override
  public String toString() {
    return (library + " " + version).strip();
  }
}
