package dev.tidemark.matrix;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The process of a client's driver, and what it has reported.
 *
 * <p>A driver's arguments are the bootstrap servers and topics. Its consumer reads all these topics
 * from their start, in a group that is named after the first. Its producer writes a record to the
 * first for each input line {@code PARTITION KEY}. All other configs are the client's defaults. The
 * driver exits at the end of its input, and prints these lines:
 *
 * <pre>
 * version VERSION
 * acked KEY
 * read TOPIC PARTITION OFFSET KEY
 * </pre>
 *
 * <p>Errors go to standard error. One that the client throws at the consumer ends the process.
 */
final class Application implements AutoCloseable {
  /** For each topic. A client that reads in a circle reports thousands of records a second. */
  private static final int MAX_READS = 20_000;

  /** A record that the consumer has reported, with {@link System#nanoTime} at that point. */
  record Read(Entry entry, long atNs) {}

  private final Client client;
  private final Process process;
  private final PrintWriter input;
  private final Map<String, List<Read>> readsByTopic = new HashMap<>();
  private final Map<String, Long> ackNsByKey = new HashMap<>();
  private String version = "";

  Application(Client client, ProcessBuilder driver, String servers, List<String> logs, Path errors)
      throws IOException {
    this.client = client;
    driver.command().addAll(List.of(servers, client.topic()));
    driver.command().addAll(logs);
    process = driver.redirectError(errors.toFile()).start();
    input = new PrintWriter(process.outputWriter(), true);
    Thread.ofPlatform().daemon().name("output of " + client).start(this::readOutput);
  }

  private void readOutput() {
    try (BufferedReader output = process.inputReader()) {
      output.lines().forEach(line -> accept(line.split(" ", -1)));
    } catch (IOException | UncheckedIOException e) {
      close(); // the stream was closed, or else its cells fail because the process has exited
    }
  }

  private synchronized void accept(String[] words) {
    long nowNs = System.nanoTime();
    switch (words[0]) {
      case "version" -> version = words[1];
      case "acked" -> ackNsByKey.put(words[1], nowNs);
      case "read" -> {
        List<Read> reads = readsByTopic.computeIfAbsent(words[1], _ -> new ArrayList<>());
        if (reads.size() < MAX_READS) {
          var entry = new Entry(Integer.parseInt(words[2]), Long.parseLong(words[3]), words[4]);
          reads.add(new Read(entry, nowNs));
        }
      }
      default -> throw new IllegalStateException(client + " printed " + List.of(words));
    }
  }

  /** Does nothing once the process has exited. */
  void write(int partition, String key) {
    input.println(partition + " " + key);
  }

  Client client() {
    return client;
  }

  synchronized String version() {
    return version;
  }

  synchronized List<Read> reads(String topic) {
    return List.copyOf(readsByTopic.getOrDefault(topic, List.of()));
  }

  List<Entry> entries(String topic) {
    return reads(topic).stream().map(Read::entry).toList();
  }

  synchronized Map<String, Long> ackNsByKey() {
    return Map.copyOf(ackNsByKey);
  }

  boolean isRunning() {
    return process.isAlive();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
