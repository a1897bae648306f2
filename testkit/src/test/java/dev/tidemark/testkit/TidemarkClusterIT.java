package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class TidemarkClusterIT {
  @Test
  void aKilledBrokerComesBackOnItsPortWithItsRecords(@TempDir Path folder) throws Exception {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().folder(folder).topic("orders", 1).start()) {
      String servers = cluster.bootstrapServers();
      write(servers, "before");
      cluster.kill(1);
      assertThat(folder.resolve("node-1/.kafka_cleanshutdown")).doesNotExist();
      cluster.start(1);
      assertThat(cluster.bootstrapServers()).isEqualTo(servers);
      assertThat(cluster.awaitLeader("orders", 0)).isEqualTo(1);
      assertThat(cluster.state("orders", 0).replica(1)).isEqualTo(new ReplicaState(1, 1, 1));
      write(servers, "after");
      assertThat(cluster.state("orders", 0).replica(1).logEndOffset()).isEqualTo(2);
    }
  }

  @Test
  void otherBrokersTakeOverAStoppedBrokersPartitions() throws Exception {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().brokers(3).voters(3).topic("orders", 1).start()) {
      int leader = cluster.awaitLeader("orders", 0);
      cluster.stop(leader);
      assertThat(cluster.awaitLeader("orders", 0)).isNotEqualTo(leader);
      write(cluster.bootstrapServers(), "goes on");
      cluster.start(leader);
      PartitionState whole = cluster.await("orders", 0, PartitionState::isWhole);
      assertThat(whole.replica(leader).logEndOffset()).isEqualTo(1);
    }
  }

  @Test
  void clustersInOneJvmAreIndependent() throws Exception {
    try (TidemarkCluster one = TidemarkCluster.builder().topic("orders", 1).start();
        TidemarkCluster other = TidemarkCluster.builder().topic("orders", 1).start()) {
      write(one.bootstrapServers(), "for one");
      assertThat(one.state("orders", 0).replica(1).logEndOffset()).isEqualTo(1);
      assertThat(other.state("orders", 0).replica(1).logEndOffset()).isEqualTo(0);
    }
  }

  @Test
  void aClosedClusterLeavesNoThreadDirectoryOrPort() throws Exception {
    TidemarkCluster.builder().start().close(); // classes that a JVM loads once stay loaded
    Set<Path> foldersBefore = tempDirs();
    long filesBefore = openFiles();
    Set<Thread> threadsBefore = Thread.getAllStackTraces().keySet();
    TidemarkCluster cluster = TidemarkCluster.builder().brokers(3).topic("orders", 1).start();
    write(cluster.bootstrapServers(), "gone soon");
    int port = Integer.parseInt(cluster.bootstrapServers().replaceAll(".*:", ""));
    cluster.kill(2);
    cluster.close();
    assertThat(Thread.getAllStackTraces().keySet()).isSubsetOf(threadsBefore);
    assertThat(tempDirs()).isEqualTo(foldersBefore);
    assertThat(openFiles()).isLessThanOrEqualTo(filesBefore);
    new ServerSocket(port).close();
  }

  @Test
  void anExplicitDataDirectoryIsKept(@TempDir Path folder) throws Exception {
    Path data = folder.resolve("data");
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().folder(data).topic("orders", 1).start()) {
      write(cluster.bootstrapServers(), "kept");
    }
    assertThat(data.resolve("node-1/.kafka_cleanshutdown")).exists();
    assertThat(data.resolve("node-1/orders-0/00000000000000000000.log")).isNotEmptyFile();
    assertThatThrownBy(() -> TidemarkCluster.builder().folder(data).start())
        .hasMessageContaining("is not empty; give the cluster an empty directory");
  }

  @Test
  void misuseIsReportedWithTheRemedy() throws Exception {
    assertThatThrownBy(() -> TidemarkCluster.builder().brokers(0))
        .hasMessageContaining("give 1 to 9");
    assertThatThrownBy(() -> TidemarkCluster.builder().setting("listeners", "PLAINTEXT://:1"))
        .hasMessageContaining("leave it out");
    Set<Path> before = tempDirs();
    assertThatThrownBy(() -> TidemarkCluster.builder().setting("num.partitions", "none").start())
        .hasMessageContaining("num.partitions");
    assertThat(tempDirs()).isEqualTo(before);
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      assertThatThrownBy(() -> cluster.state("orders", 0))
          .hasMessageContaining("no running broker knows orders-0; create the topic first");
      assertThatThrownBy(() -> cluster.kill(7)).hasMessageContaining("the cluster has [1]");
      assertThatThrownBy(() -> cluster.start(1)).hasMessageContaining("is already running");
      int port = Integer.parseInt(cluster.bootstrapServers().replaceAll(".*:", ""));
      assertThatThrownBy(() -> TidemarkCluster.builder().port(port).start())
          .hasMessageContaining("port " + port + " on 127.0.0.1 is in use by another cluster");
      cluster.stop(1);
      assertThatThrownBy(() -> cluster.hold(1)).hasMessageContaining("start(1) starts it");
    }
  }

  private static void write(String servers, String value) throws Exception {
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers, "acks", "all"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", value)).get();
    }
  }

  /**
   * The number of this process's open files, except sockets, which the system may release late.
   * Windows has no such list, but there an open file would keep its directory from being deleted.
   */
  private static long openFiles() throws IOException {
    if (OS.WINDOWS.isCurrentOs()) {
      return 0;
    }
    try (Stream<Path> all = Files.list(Path.of("/dev/fd"))) {
      return all.filter(Files::isRegularFile).count();
    }
  }

  private static Set<Path> tempDirs() throws IOException {
    try (Stream<Path> all = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
      return all.filter(path -> path.getFileName().toString().startsWith("tidemark-test-"))
          .collect(Collectors.toSet());
    }
  }
}
