package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.config.HostPort;
import dev.tidemark.env.Background.Work;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.link.TopicSync;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsResult;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import picocli.CommandLine;

/**
 * Runs a link command with the nodes' own clients, and may cut it off at one of its writes. A cut
 * between two reads would leave the same state. Unlike {@code CommandUnderTest}, it can run on many
 * threads.
 */
final class CutCommand {
  private static final Set<String> WRITES =
      Set.of(
          "incrementalAlterConfigs",
          "alterConsumerGroupOffsets",
          "deleteConsumerGroups",
          "createAcls",
          "deleteAcls");

  enum Cut {
    NONE,
    KILLED_BEFORE,
    KILLED_AFTER,
    RESPONSE_LOST
  }

  /** No command catches it, so none cleans up. */
  private static final class KilledError extends Error {
    private static final long serialVersionUID = 1;
  }

  /** {@code succeeded} stands for exit code 0. */
  record Outcome(boolean succeeded, Map<String, Object> results, String text) {}

  private final Cut cut;
  private final List<ConfigEntry> sourceConfigs = new ArrayList<>();
  private int writesBeforeCut;

  CutCommand(Cut cut, int writesBeforeCut) {
    this.cut = cut;
    this.writesBeforeCut = writesBeforeCut;
  }

  /** Gives the topics of a source that poses as Kafka a config that Tidemark would reject. */
  CutCommand withSourceConfig(String key, String value) {
    sourceConfigs.add(new ConfigEntry(key, value));
    return this;
  }

  /**
   * With {@code isKafka} the source hides that it is Tidemark, so it is fenced by ACLs and takes a
   * copy-back.
   */
  Outcome run(String line, LinkedNode local, LinkedNode source, boolean isKafka)
      throws InterruptedException {
    ChangeCommand command =
        (ChangeCommand)
            new CommandLine(new LinkCommand())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .parseArgs((line + " --format json -b " + local.servers).split(" "))
                .subcommand()
                .commandSpec()
                .userObject();
    SourceOptions options =
        new SourceOptions() {
          @Override
          void connect(Work work) throws CommandException, IOException, InterruptedException {
            work.run(site(TopicSync.SOURCE, source, isKafka));
          }
        };
    options.servers = source.servers;
    if (command instanceof TopicsCommand topics) {
      topics.source = options;
    } else if (command instanceof LinkCreateCommand create) {
      create.source = options;
    } else if (command instanceof SyncAclsCommand acls) {
      acls.source = options;
    }
    Changes changes = new Changes(command.dryRun, false);
    try {
      command.change(site(TopicSync.LOCAL, local, false), changes);
      changes.requireNoDifference();
      return new Outcome(true, command.results, "ok " + changes.document().get("changes"));
    } catch (CommandException | IOException | KafkaException | KilledError e) {
      return new Outcome(
          false,
          command.results,
          (e instanceof KilledError ? cut : e.getMessage())
              + " "
              + changes.document().get("changes"));
    }
  }

  private Site site(String side, LinkedNode node, boolean isKafka) {
    Admin admin =
        (Admin)
            Proxy.newProxyInstance(
                Admin.class.getClassLoader(),
                new Class<?>[] {Admin.class},
                (proxy, method, args) -> {
                  Object result = call(node.admin, method, args);
                  return isKafka && result instanceof DescribeConfigsResult configs
                      ? withSourceConfigs(configs)
                      : result;
                });
    HostPort address = HostPort.parse(node.servers);
    return new Site(
        side,
        admin,
        new ClusterCalls(
            isKafka ? new WithoutFeatures() : Caller.PLAINTEXT, address.host(), address.port()));
  }

  private DescribeConfigsResult withSourceConfigs(DescribeConfigsResult result) {
    var configs = new HashMap<>(result.values());
    configs.replaceAll((resource, future) ->
        future.thenApply(config ->
            new Config(Stream.concat(config.entries().stream(), sourceConfigs.stream()).toList())));
    return new DescribeConfigsResult(configs) {};
  }

  private Object call(Admin admin, Method method, Object[] args) throws Exception {
    if (cut == Cut.NONE || !WRITES.contains(method.getName())) {
      return method.invoke(admin, args);
    }
    boolean isCut = writesBeforeCut-- == 0;
    if (isCut && cut == Cut.KILLED_BEFORE) {
      throw new KilledError();
    }
    Object result = method.invoke(admin, args);
    // No write may land after the model has looked at what the command left.
    var done = (KafkaFuture<?>) method.getReturnType().getMethod("all").invoke(result);
    done.toCompletionStage().handle((value, failure) -> true).toCompletableFuture().get();
    if (isCut && cut == Cut.KILLED_AFTER) {
      throw new KilledError();
    }
    if (isCut) {
      throw new KafkaException("the response was lost");
    }
    return result;
  }

  private static final class WithoutFeatures implements Caller {
    @Override
    public ByteBuffer send(String host, int port, ByteBuffer frame, int timeoutMs)
        throws IOException {
      return PLAINTEXT.send(host, port, frame, timeoutMs);
    }

    @Override
    public ApiMessage call(String host, int port, ApiMessage request, int version, int timeoutMs)
        throws IOException {
      ApiMessage response = PLAINTEXT.call(host, port, request, version, timeoutMs);
      if (response instanceof ApiVersionsResponseData versions) {
        versions.supportedFeatures().clear();
      }
      return response;
    }
  }
}
