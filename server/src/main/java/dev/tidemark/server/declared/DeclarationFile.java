package dev.tidemark.server.declared;

import dev.tidemark.config.EditedText;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.jspecify.annotations.Nullable;

/** Reads a file. It checks the form, and leaves what depends on the cluster to the {@link Plan}. */
public final class DeclarationFile {
  static final String PARTITIONS = "partitions";
  static final String REPLICATION_FACTOR = "replication-factor";
  static final String CONFIGS = "configs";
  static final String PASSWORD_ENV = "password-env";
  static final String MECHANISMS = "mechanisms";
  static final String ITERATIONS = "iterations";
  private static final String PASSWORD_FILE = "password-file";

  /** Keys that are ignored, so that they can hold anchors. */
  private static final String EXTENSION = "x-";

  private static final int MAX_PARTITIONS = 99_999;
  private static final List<Kind> SECTIONS =
      List.of(Kind.TOPICS, Kind.USERS, Kind.ACLS, Kind.QUOTAS);

  private final Path directory;
  private final Problems problems = new Problems();
  private final Map<String, DeclaredTopic> topics = new LinkedHashMap<>();
  private final Map<String, String> topicsByMetricName = new HashMap<>();
  private final Map<String, DeclaredUser> users = new LinkedHashMap<>();
  private final Map<AclBinding, String> acls = new LinkedHashMap<>();
  private final Map<ClientQuotaEntity, Map<String, Double>> quotas = new LinkedHashMap<>();

  private interface Step {
    void run() throws DeclarationException;
  }

  private DeclarationFile(Path directory) {
    this.directory = directory;
  }

  public static Declaration read(Path file) throws DeclarationException {
    try {
      return parse(text(file), file.toString(), file.toAbsolutePath().resolveSibling(""));
    } catch (IOException e) {
      throw new DeclarationException(String.valueOf(e.getMessage()));
    }
  }

  /** {@code directory} is where relative password files are. */
  public static Declaration parse(String text, String name, Path directory)
      throws DeclarationException {
    return new DeclarationFile(directory).read(YamlValue.parse(text, name));
  }

  static String text(Path file) throws IOException {
    try {
      return EditedText.read(Files.newInputStream(file));
    } catch (NoSuchFileException e) {
      throw new IOException("there is no file " + file, e);
    } catch (AccessDeniedException e) {
      throw new IOException("this user may not read " + file, e);
    } catch (IOException e) {
      throw new IOException(file + " cannot be read: " + e.getMessage(), e);
    }
  }

  private Declaration read(YamlValue root) throws DeclarationException {
    Set<Kind> sections = EnumSet.noneOf(Kind.class);
    List<String> names = SECTIONS.stream().map(Kind::toString).toList();
    root.entries()
        .forEach((name, value) -> {
          if (!names.contains(name)) {
            if (!name.startsWith(EXTENSION)) {
              problems.add(String.valueOf(value.unknownIn("the file", names).getMessage()));
            }
          } else if (!value.isEmpty()) {
            Kind section = SECTIONS.get(names.indexOf(name));
            sections.add(section);
            attempt(() -> readSection(section, value));
          }
        });
    problems.throwIfAny("Nothing was changed. docs/run/apply.md describes the file.");
    return new Declaration(sections, topics, users, acls, quotas);
  }

  private void attempt(Step step) {
    try {
      step.run();
    } catch (DeclarationException e) {
      problems.add(String.valueOf(e.getMessage()));
    }
  }

  private void readSection(Kind section, YamlValue value) throws DeclarationException {
    switch (section) {
      case USERS -> value.entries().forEach((name, one) -> attempt(() -> readUser(name, one)));
      case ACLS -> value.items().forEach(one -> attempt(() -> AclEntries.read(one, acls)));
      case QUOTAS -> value.items().forEach(one -> attempt(() -> QuotaEntries.read(one, quotas)));
      default -> value.entries().forEach((name, one) -> attempt(() -> readTopic(name, one)));
    }
  }

  private void readTopic(String name, YamlValue value) throws DeclarationException {
    try {
      Topic.validate(name);
    } catch (InvalidTopicException e) {
      throw value.error(String.valueOf(e.getMessage()));
    }
    if (Topic.isInternal(name)) {
      throw value.error(name + " is created by the brokers; leave it out");
    }
    String similar = topicsByMetricName.put(Topic.unifyCollisionChars(name), name);
    if (similar != null) {
      throw value.error(
          "Kafka takes '.' and '_' for the same, so %s collides with %s; rename one"
              .formatted(name, similar));
    }
    Map<String, YamlValue> fields = value.fields(List.of(PARTITIONS, REPLICATION_FACTOR, CONFIGS));
    YamlValue configs = fields.get(CONFIGS);
    topics.put(
        name,
        new DeclaredTopic(
            number(fields.get(PARTITIONS), 1, MAX_PARTITIONS),
            number(fields.get(REPLICATION_FACTOR), 1, Short.MAX_VALUE),
            configs == null ? Map.of() : readConfigs(configs)));
  }

  private static @Nullable Integer number(@Nullable YamlValue value, int min, int max)
      throws DeclarationException {
    return value == null ? null : Integer.valueOf(value.number(min, max));
  }

  private static Map<String, String> readConfigs(YamlValue value) throws DeclarationException {
    Map<String, String> configs = new LinkedHashMap<>();
    for (var entry : value.entries().entrySet()) {
      if (DeclaredTopic.isManagedConfig(entry.getKey())) {
        throw entry.getValue().error(entry.getKey() + " is set by Tidemark itself; leave it out");
      }
      configs.put(entry.getKey(), String.join(",", entry.getValue().texts()).strip());
    }
    return configs;
  }

  private void readUser(String name, YamlValue value) throws DeclarationException {
    if (value.entries().keySet().stream().anyMatch(key -> key.matches("(?s)password([:= ].*)?"))) {
      throw value.error(
          "the password of %s must not be in this file; use %s or %s"
              .formatted(name, PASSWORD_ENV, PASSWORD_FILE));
    }
    Map<String, YamlValue> fields =
        value.fields(List.of(PASSWORD_ENV, PASSWORD_FILE, MECHANISMS, ITERATIONS));
    YamlValue mechanisms = fields.get(MECHANISMS);
    users.put(
        name,
        new DeclaredUser(
            mechanisms == null ? Set.of() : readMechanisms(mechanisms),
            number(
                fields.get(ITERATIONS), DeclaredUser.MIN_ITERATIONS, DeclaredUser.MAX_ITERATIONS),
            readPassword(fields.get(PASSWORD_ENV), fields.get(PASSWORD_FILE))));
  }

  private static Set<ScramMechanism> readMechanisms(YamlValue value) throws DeclarationException {
    Set<ScramMechanism> all = EnumSet.noneOf(ScramMechanism.class);
    for (String name : value.texts()) {
      all.add(ScramMechanism.fromMechanismName(name.toUpperCase(Locale.ROOT)));
    }
    if (all.isEmpty() || all.contains(ScramMechanism.UNKNOWN)) {
      throw value.error(MECHANISMS + " must list SCRAM-SHA-256, SCRAM-SHA-512 or both");
    }
    return all;
  }

  private @Nullable PasswordSource readPassword(
      @Nullable YamlValue variable, @Nullable YamlValue file) throws DeclarationException {
    if (variable != null) {
      if (file != null) {
        throw file.error("give either %s or %s".formatted(PASSWORD_ENV, PASSWORD_FILE));
      }
      if (!variable.text().matches("[A-Za-z_][\\w.-]*")) {
        throw variable.error(PASSWORD_ENV + " must be the name of a variable, without $ or braces");
      }
      return new PasswordSource.Variable(variable.text());
    }
    if (file == null) {
      return null;
    }
    try {
      return new PasswordSource.File(directory.resolve(file.text()));
    } catch (InvalidPathException e) {
      throw file.error(PASSWORD_FILE + " is not a valid path: " + e.getReason());
    }
  }
}
