package dev.tidemark.fault;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A thread that writes numbered records to one partition with kcat, idempotent and with acks=all,
 * and records the acknowledgments. If kcat exits, a new one continues under another name.
 */
final class KcatWriter {
  private static final char FIRST_NAME = 'k';
  private static final char LAST_NAME = 'z';
  private static final long PAUSE_MS = 5;
  private static final Pattern DELIVERED =
      Pattern.compile("% Message delivered to partition (\\d+) \\(offset (\\d+)\\)");

  private final Map<String, String> connection;
  private final List<String> arguments;
  private final Thread thread;
  private final List<Writer.Acknowledged> acknowledged = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private char name = FIRST_NAME;
  private volatile boolean stopped;
  private volatile @Nullable Kcat current;

  KcatWriter(Map<String, String> connection, String topic, int partition) {
    this.connection = connection;
    this.arguments =
        List.of(
            "-P",
            "-t",
            topic,
            "-p",
            String.valueOf(partition),
            "-K",
            ":",
            "-vvv",
            "-X",
            "acks=all",
            "-X",
            "enable.idempotence=true",
            "-X",
            "linger.ms=5",
            "-X",
            "message.timeout.ms=120000");
    this.thread = new Thread(this::run, "kcat-writer");
    thread.start();
  }

  private void run() {
    try {
      while (!stopped && name <= LAST_NAME) {
        try (Kcat kcat = new Kcat(connection, arguments)) {
          current = kcat;
          write(kcat);
          kcat.finish();
          if (!kcat.hasExpectedExit()) {
            failures.add("kcat gave up writing: " + last(kcat.errors()));
          }
          parse(kcat.errorLines());
        }
        name++;
      }
    } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
      failures.add("the writer with kcat failed: " + e);
    }
  }

  private static String last(String text) {
    return text.substring(Math.max(0, text.length() - 2000));
  }

  private void write(Kcat kcat) throws InterruptedException {
    try {
      for (long number = 0; !stopped && kcat.isRunning(); number++) {
        kcat.writeLine("%c-%d:%d".formatted(name, number, number));
        Thread.sleep(PAUSE_MS); // limits the load
      }
    } catch (IOException e) {
      // kcat has exited; its messages give the reason.
    }
  }

  /** An idempotent producer's acknowledgments arrive in sending order. */
  private void parse(List<String> lines) {
    long number = 0;
    for (String line : lines) {
      Matcher delivered = DELIVERED.matcher(line);
      if (delivered.find()) {
        acknowledged.add(
            new Writer.Acknowledged(
                Integer.parseInt(delivered.group(1)),
                Long.parseLong(delivered.group(2)),
                name + "-" + number++));
      } else if (line.contains("Delivery failed")) {
        return; // kcat does not say which record failed, so later ones cannot be matched
      }
    }
  }

  /** Stops writing, and waits for the outcome of every record sent. */
  void stop() throws InterruptedException {
    stopped = true;
    thread.join();
  }

  /** Stops writing without waiting for responses. */
  void abandon() throws InterruptedException {
    stopped = true;
    Kcat running = current;
    if (running != null) {
      running.kill();
    }
    thread.join();
  }

  int runs() {
    return name - FIRST_NAME;
  }

  List<Writer.Acknowledged> acknowledged() {
    return acknowledged;
  }

  List<String> failures() {
    return failures;
  }
}
