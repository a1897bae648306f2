package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.node.BrokerProcess;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A command on something that does not exist fails quickly, with one line that names the remedy.
 */
class CommandMistakesTest {
  @TempDir static Path folder;
  private static BrokerProcess broker;

  @BeforeAll
  static void start() throws Exception {
    broker =
        BrokerProcess.start(
            Map.of(
                "listeners", "PLAINTEXT://127.0.0.1:0",
                "log.dirs", folder.toString(),
                "auto.create.topics.enable", "false"),
            true);
    run("topic", "create", "tides").requireSuccess();
  }

  @AfterAll
  static void stop() throws Exception {
    broker.stop();
  }

  private static CommandUnderTest run(String... args) {
    return runWith("", args);
  }

  private static CommandUnderTest runWith(String input, String... args) {
    return runWith(new ByteArrayInputStream(input.getBytes(UTF_8)), args);
  }

  private static CommandUnderTest runWith(InputStream input, String... args) {
    String[] all = Arrays.copyOf(args, args.length + 2);
    all[args.length] = "--bootstrap-server";
    all[args.length + 1] = "127.0.0.1:" + broker.port();
    return CommandUnderTest.run(input, all);
  }

  /** Standard input that must not be read. */
  private static InputStream unreadableInput() {
    return new InputStream() {
      @Override
      public int read() {
        throw new AssertionError("input was read before the mistake was told");
      }

      @Override
      public int read(byte[] to, int offset, int length) {
        return read();
      }
    };
  }

  @Test
  void anUnknownBrokerIsReportedWithTheExistingOnes() {
    for (String[] command :
        new String[][] {
          {"log-dirs", "--broker", "99"},
          {"config", "describe", "--broker", "99"},
          {"config", "set", "--broker", "99", "log.retention.ms=1"},
          {"config", "unset", "--broker", "99", "log.retention.ms"},
          {"topic", "reassign", "tides", "--brokers", "99"},
          {"lost-tail", "show", "99:tides-0:0-1"},
          {"lost-tail", "drop", "99:tides-0:0-1"}
        }) {
      run(command).requireRejected(1, "broker 99 is unknown", "brokers are 1;", "correct --broker");
    }
  }

  @Test
  void impossibleBrokerAndTopicOperationsAreRejected() {
    run("topic", "create", "taken").requireSuccess();
    run("broker", "drain", "99").requireRejected(1, "there is no broker 99", "broker list");
    run("broker", "drain", "1")
        .requireRejected(1, "too few brokers for the replication factor", "add a broker first");
    run("broker", "unregister", "99").requireRejected(1, "there is no broker 99", "broker list");
    run("broker", "unregister", "1").requireRejected(1, "still has replicas", "broker drain 1");
    run("topic", "reassign", "taken", "--brokers", "1", "--replication-factor", "2")
        .requireRejected(2, "at least that many brokers");
    run("topic", "reassign", "taken", "--brokers", "1", "--replication-factor", "0")
        .requireRejected(1, "can only add replicas");
    run("topic", "reassign", "taken").requireRejected(2, "give --brokers, or --partition");
    run("topic", "reassign", "taken", "--partition", "7", "--replicas", "1")
        .requireRejected(1, "no partition 7");
    run("topic", "elect", "--unclean").requireRejected(2, "name the topics");
    run("lost-tail", "show", "some")
        .requireRejected(2, "'some' is not a lost tail id", "lost-tail list");
    run("lost-tail", "show", "1:taken-0:0-1").requireRejected(1, "lists no lost tail");
    run("lost-tail", "drop", "1:taken-0:0-1").requireRejected(1, "lists no lost tail");
  }

  @Test
  void anUnknownTopicIsReportedWithTheCommandThatListsTopics() {
    for (String[] command :
        new String[][] {
          {"log-dirs", "--topic", "nope"},
          {"topic", "describe", "nope"},
          {"topic", "elect", "nope"},
          {"topic", "reassign", "nope", "--brokers", "1"},
          {"lost-tail", "list", "--topic", "nope"},
          {"topic", "delete", "nope"},
          {"config", "describe", "--topic", "nope"},
          {"config", "set", "--topic", "nope", "retention.ms=1"},
          {"config", "unset", "--topic", "nope", "retention.ms"},
          {"group", "reset-offsets", "g", "--topic", "nope", "--to", "latest"},
          {"consume", "nope"},
          {"consume", "nope", "--group", "g"}
        }) {
      run(command).requireRejected(1, "there is no topic nope", "'tidemark topic list'");
    }
  }

  @Test
  void withoutAutoCreationProduceFailsBeforeReadingItsInput() {
    runWith(unreadableInput(), "produce", "nope")
        .requireRejected(1, "there is no topic nope", "auto.create.topics.enable", "topic create");
    runWith("v\n", "produce", "tides").requireSuccess();
  }

  @Test
  void anInvalidTopicNameIsRejectedBeforeAnyRequest() {
    for (String[] command :
        new String[][] {
          {"produce", "a b"},
          {"consume", "a b"},
          {"topic", "create", "a b"},
          {"topic", "describe", "a b"},
          {"topic", "delete", "tides", "a b"},
          {"log-dirs", "--topic", "a b"},
          {"config", "describe", "--topic", "a b"},
          {"group", "reset-offsets", "g", "--topic", "a b", "--to", "latest"}
        }) {
      runWith(unreadableInput(), command)
          .requireRejected(2, "the topic name is invalid: 'a b' contains");
    }
    run("topic", "describe", "tides").requireSuccess();
    run("produce", "..").requireRejected(2, "'..'");
  }

  @Test
  void anOffsetBeyondTheEndIsSetToTheEndWithANotice() {
    run("topic", "create", "short").requireSuccess();
    runWith("a\nb\n", "produce", "short").requireSuccess();
    CommandUnderTest moved =
        run("group", "reset-offsets", "g", "--topic", "short", "--to", "1000").requireSuccess();
    assertThat(moved.err())
        .isEqualTo("short-0 has offsets 0 to 2; 1000 is out of range, so the group is set to 2.\n");
    CommandUnderTest within =
        run("group", "reset-offsets", "g", "--topic", "short", "--to", "1").requireSuccess();
    assertThat(within.err()).isEmpty();
    run("group", "reset-offsets", "g", "--topic", "short", "--to", "-1")
        .requireRejected(2, "--to is '-1'", "earliest, latest or an offset");
  }

  @Test
  void internalTopicsAreDeletedOnlyWithTheInternalFlag() {
    run("group", "reset-offsets", "g", "--topic", "tides", "--to", "latest").requireSuccess();
    run("topic", "delete", "tides", "__consumer_offsets")
        .requireRejected(1, "__consumer_offsets", "offsets of all groups", "--internal");
    assertThat(run("topic", "list", "--internal").out()).contains("tides", "__consumer_offsets");
    run("topic", "delete", "__consumer_offsets", "--internal").requireSuccess();
    assertThat(run("topic", "list", "--internal").out()).doesNotContain("__consumer_offsets");
  }

  @Test
  void aMistypedTopicConfigGetsASuggestion() {
    run("config", "set", "--topic", "tides", "retension.ms=1")
        .requireRejected(1, "did you mean retention.ms?");
  }

  @Test
  void aMetRequirementTakesOneLine() {
    assertThat(run("contract", "tides", "--require", "ordering").requireSuccess().out())
        .isEqualTo("tides promises ordering.\n");
  }
}
