package dev.tidemark.migration;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Has Maven resolve another program's jars. One module cannot depend on several releases of Kafka,
 * so each program gets a project of its own, without Tidemark's versions and exclusions.
 */
public final class MavenClassPath {
  private static final int TIMEOUT_MINUTES = 8;
  private static final List<String> LOGGING =
      List.of("org.slf4j:slf4j-simple:1.7.36", "org.slf4j:slf4j-api:1.7.36");

  private MavenClassPath() {}

  /** Each artifact is {@code GROUP:NAME:VERSION}. The result is kept in the build directory. */
  public static String of(List<String> artifacts) throws IOException, InterruptedException {
    String pom =
        """
        <project>
          <modelVersion>4.0.0</modelVersion>
          <groupId>dev.tidemark.test</groupId>
          <artifactId>program</artifactId>
          <version>1</version>
          <dependencies>%s</dependencies>
        </project>
        """
            .formatted(
                Stream.concat(LOGGING.stream(), artifacts.stream())
                    .map(one ->
                        "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>"
                            .formatted((Object[]) one.split(":", -1)))
                    .collect(Collectors.joining()));
    Path project =
        Path.of("target", "programs", Integer.toHexString(pom.hashCode())).toAbsolutePath();
    Path result = Files.createDirectories(project).resolve("class-path");
    if (!Files.exists(result)) {
      resolve(Files.writeString(project.resolve("pom.xml"), pom), result);
    }
    return Files.readString(result);
  }

  private static void resolve(Path pom, Path result) throws IOException, InterruptedException {
    Path log = pom.resolveSibling("log");
    var command =
        new ProcessBuilder(
            "mvn",
            "-q",
            "-B",
            "-Daether.remoteRepositoryFilter.prefixes=false",
            "--file=" + pom,
            "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath",
            "-Dmdep.outputFile=" + result);
    command.environment().merge("MAVEN_OPTS", " -XX:TieredStopAtLevel=1", String::concat);
    Process maven = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(maven.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) && maven.exitValue() == 0)
          .as("Maven resolves %s: %s", pom, Files.readString(log))
          .isTrue();
    } finally {
      maven.destroyForcibly();
    }
  }
}
