package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.cfg.PackageVersion;
import io.netty.util.Version;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Runs with other versions of the engine's libraries on the class path, and without native
 * transports.
 */
class OtherLibrariesIT {
  @Test
  void aTestKeepsItsOwnNettyAndJacksonBesideTheEngines() {
    try (TidemarkCluster cluster = TidemarkCluster.builder().topic("orders", 1).start()) {
      assertThat(cluster.awaitLeader("orders", 0)).isEqualTo(1);
      assertThat(Version.identify().get("netty-common").artifactVersion()).startsWith("4.1.");
      assertThat(PackageVersion.VERSION.toString()).startsWith("2.17.");
    }
  }

  @Test
  void brokersReplicateOverNioWhereThereIsNoNativeTransport() throws IOException {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().brokers(3).topic("orders", 1).start()) {
      BareWrite.acknowledged(cluster, "orders");
      Polling.await(
          OtherLibrariesIT::runningClasses,
          all -> all.contains("io.netty.channel.nio.NioIoHandler"),
          "the threads");
      assertThat(runningClasses()).noneMatch(name -> name.startsWith("io.netty.channel.epoll."));
    }
  }

  private static List<String> runningClasses() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .map(StackTraceElement::getClassName)
        .toList();
  }
}
