package dev.tidemark.testkit;

import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The cluster that a {@link Tidemark} annotation describes. */
record AnnotatedCluster(
    boolean inMemory,
    boolean http,
    boolean schemaRegistry,
    boolean secure,
    List<String> users,
    int brokers,
    int voters,
    boolean combined,
    int partitions,
    List<String> topicConfigs,
    List<String> racks,
    List<String> topics,
    List<String> settings,
    String apply) {
  static AnnotatedCluster of(Tidemark annotation) {
    return new AnnotatedCluster(
        annotation.inMemory(),
        annotation.http(),
        annotation.schemaRegistry(),
        annotation.secure() || annotation.users().length > 0,
        List.of(annotation.users()),
        annotation.brokers(),
        annotation.voters(),
        annotation.combined(),
        annotation.partitions(),
        List.of(annotation.topicConfigs()),
        List.of(annotation.racks()),
        List.of(annotation.topics()),
        List.of(annotation.settings()),
        annotation.apply());
  }

  TidemarkCluster start() {
    TidemarkClusterBuilder builder =
        TidemarkCluster.builder()
            .brokers(brokers)
            .voters(voters)
            .racks(racks.toArray(String[]::new));
    if (http) {
      builder.http();
    }
    if (schemaRegistry) {
      builder.schemaRegistry();
    }
    if (secure) {
      builder.secure(users.toArray(String[]::new));
    }
    if (inMemory) {
      builder.inMemory();
    }
    if (combined) {
      builder.combined();
    }
    parse(settings, "settings").forEach(builder::setting);
    Map<String, String> configs = parse(topicConfigs, "topicConfigs");
    topics.forEach(topic -> builder.topic(topic, partitions, 0, configs));
    if (!apply.isEmpty()) {
      builder.apply(locate(apply));
    }
    return builder.start();
  }

  private static Path locate(String file) {
    URL resource = Thread.currentThread().getContextClassLoader().getResource(file);
    try {
      return Files.exists(Path.of(file))
              || resource == null
              || !resource.getProtocol().equals("file")
          ? Path.of(file)
          : Path.of(resource.toURI());
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(resource + " is not a file; give a path instead", e);
    }
  }

  private static Map<String, String> parse(List<String> settings, String element) {
    Map<String, String> parsed = new LinkedHashMap<>();
    for (String entry : settings) {
      int equals = entry.indexOf('=');
      if (equals < 1) {
        throw new IllegalArgumentException(
            "'%s' in @Tidemark(%s) is not of the form \"key=value\"".formatted(entry, element));
      }
      parsed.put(entry.substring(0, equals).strip(), entry.substring(equals + 1).strip());
    }
    return parsed;
  }
}
