package dev.tidemark.fault;

import dev.tidemark.client.Token;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.TestSecurity;
import dev.tidemark.sim.check.LeaderObservation;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The producers and consumers of a topic during a run, and their results. */
final class Load {
  /** The partition that kcat writes. */
  private static final int KCAT_PARTITION = 0;

  private final int partitions;
  private final List<Writer> writers = new ArrayList<>();
  private final Reader reader;
  private final LeaderWatch watch;
  private final List<HttpSession> sessions = new ArrayList<>();
  private final List<LibrarySession> libraries = new ArrayList<>();
  private final String rack;
  private final List<KcatWriter> kcatWriters = new ArrayList<>();
  private final List<KcatReader> kcatReaders = new ArrayList<>();

  Load(NodeCluster cluster, String topic, int partitions, long seed, boolean hasStrictLease)
      throws IOException {
    this.partitions = partitions;
    this.rack = FaultRun.rackOf(1 + Math.floorMod(seed, cluster.nodes().size()));
    Map<String, String> connection = cluster.connection(TestSecurity.USER);
    reader = new Reader(connection, topic, partitions, "");
    watch = new LeaderWatch(cluster, topic, partitions, hasStrictLease);
    for (String name : List.of("a", "b")) {
      writers.add(new Writer(name, connection, topic, partitions, seed + name.charAt(0)));
    }
    if (Kcat.isInstalled()) {
      kcatWriters.add(new KcatWriter(connection, topic, KCAT_PARTITION));
      kcatReaders.add(new KcatReader(connection, topic));
    }
  }

  /**
   * Adds reads at all consistency levels, at every node and through the library. The nodes need
   * HTTP listeners.
   */
  void startSessions(NodeCluster cluster, String topic) {
    Map<Integer, Token> tokens = new ConcurrentHashMap<>();
    for (NodeUnderTest node : cluster.nodes()) {
      sessions.add(
          new HttpSession(node, cluster.connection(TestSecurity.USER), topic, partitions, tokens));
    }
    libraries.add(
        new LibrarySession(cluster.connection(TestSecurity.USER), rack, topic, partitions));
  }

  /** The reads that the HTTP sessions were served. */
  List<ServedRead> served() {
    return sessions.stream().flatMap(session -> session.served().stream()).toList();
  }

  private List<ServedRead> servedByLibrary() {
    return libraries.stream().flatMap(library -> library.served().stream()).toList();
  }

  /** The tokens that the library has returned. */
  List<Token> tokens() {
    return libraries.stream().flatMap(library -> library.tokens().stream()).toList();
  }

  /** Restarts the clients that have exited. */
  void restartExitedClients() throws IOException {
    for (KcatReader one : kcatReaders) {
      one.keepReading();
    }
  }

  /** Waits until each level has served an HTTP read again, if there are sessions. */
  private void awaitReads() throws Exception {
    long sinceNs = System.nanoTime();
    Await.until(
        "a read at every level after the faults",
        () ->
            sessions.isEmpty()
                || served().stream()
                        .filter(read -> read.sentNs() > sinceNs)
                        .map(ServedRead::level)
                        .distinct()
                        .count()
                    == ServedRead.Level.values().length);
  }

  /** Stops writing, and waits for the outcome of every record sent. */
  void stopWriting() throws Exception {
    for (Writer writer : writers) {
      writer.stop();
    }
    for (KcatWriter writer : kcatWriters) {
      writer.stop();
    }
    awaitReads();
    for (HttpSession session : sessions) {
      session.stop();
    }
    for (LibrarySession library : libraries) {
      library.stop();
    }
  }

  /** Stops all clients without waiting for the responses to writes. */
  void end() throws IOException, InterruptedException {
    writers.forEach(Writer::abandon);
    sessions.forEach(HttpSession::abandon);
    libraries.forEach(LibrarySession::abandon);
    reader.stop();
    watch.stop();
    for (KcatWriter writer : kcatWriters) {
      writer.abandon();
    }
    for (KcatReader one : kcatReaders) {
      one.stop();
    }
  }

  List<String> violations() {
    List<String> all = new ArrayList<>(reader.violations());
    writers.forEach(writer -> writer.failures().forEach(one -> all.add(String.valueOf(one))));
    kcatWriters.forEach(writer -> all.addAll(writer.failures()));
    kcatReaders.forEach(one -> all.addAll(one.violations()));
    all.addAll(watch.failures());
    sessions.forEach(session -> all.addAll(session.violations()));
    all.addAll(ServedRead.violations(served(), acknowledged()));
    all.addAll(ServedRead.violations(servedByLibrary(), acknowledged()));
    for (int partition = 0; partition < partitions; partition++) {
      for (String violation : LeaderObservation.violations(watch.observations(partition))) {
        all.add("partition " + partition + ": " + violation);
      }
    }
    return all;
  }

  List<Writer.Acknowledged> acknowledged() {
    List<Writer.Acknowledged> all = new ArrayList<>();
    writers.forEach(writer -> all.addAll(writer.acknowledged()));
    kcatWriters.forEach(writer -> all.addAll(writer.acknowledged()));
    sessions.forEach(session -> all.addAll(session.acknowledged()));
    libraries.forEach(library -> all.addAll(library.acknowledged()));
    return all;
  }

  /**
   * The number of records acknowledged to the Java producers so far. Safe to call while they write.
   */
  int progress() {
    return writers.stream().mapToInt(writer -> writer.acknowledged().size()).sum();
  }

  /** Waits until the Java consumer has read all acknowledged records. */
  void readToTheEnd() throws InterruptedException {
    reader.awaitPast(acknowledged());
  }

  /** The records that the consumers received. */
  List<Polled> polled() {
    List<Polled> all = new ArrayList<>(reader.polled());
    kcatReaders.forEach(one -> all.addAll(one.polled()));
    libraries.forEach(library -> all.addAll(library.polled()));
    return all;
  }

  @Override
  public String toString() {
    int answers = 0;
    for (int partition = 0; partition < partitions; partition++) {
      answers += watch.observations(partition).size();
    }
    String kcat =
        kcatWriters.isEmpty()
            ? "no kcat on this machine"
            : "%d by kcat in %d runs, which read in %d runs"
                .formatted(
                    kcatWriters.get(0).acknowledged().size(),
                    kcatWriters.get(0).runs(),
                    kcatReaders.get(0).runs());
    return "%d records acknowledged (%s), %d answers of leaders, reads %s, by the library %s"
        .formatted(
            acknowledged().size(),
            kcat,
            answers,
            ServedRead.countByLevel(served()),
            ServedRead.countByLevel(servedByLibrary()));
  }
}
