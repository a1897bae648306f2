package dev.tidemark.topic;

import dev.tidemark.config.InternalTopicConfig;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.DefaultReplicationFactor;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.ErrorText;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.Join;
import dev.tidemark.shard.WaitLimit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates topics on first use. Kafka makes the client retry, whereas here the request waits for the
 * creation if that is quick, so a client's first record is written sooner. Owned by the data shard.
 */
public final class AutoTopicCreation {
  private static final Logger LOG = LoggerFactory.getLogger(AutoTopicCreation.class);

  /** The most topics that one request may auto-create. */
  public static final int MAX_TOPICS = 1000;

  /** Requests that do not wait start no further creations beyond this many. */
  private static final int MAX_PENDING_TOPICS = 10 * MAX_TOPICS;

  private static final int MAX_FAILURE_CHARS = 300;

  private final TopicCreator creator;
  private final SpaceForPartitions freeSpace;
  private final MetadataView view;
  private final Map<String, List<Join>> waiting = new HashMap<>();
  private final Map<String, String> properties;
  private final Map<String, String> failures = new LinkedHashMap<>();
  private final WaitLimit waitLimit;
  private String lastFailure = "";

  /** Whether a wait has timed out since the controller's last response. */
  private boolean isControllerLate;

  public AutoTopicCreation(
      TopicCreator creator,
      SpaceForPartitions freeSpace,
      MetadataView view,
      Map<String, String> properties,
      WaitLimit waitLimit) {
    this.waitLimit = waitLimit;
    this.creator = creator;
    this.freeSpace = freeSpace;
    this.view = view;
    this.properties = properties;
  }

  /**
   * Creates the missing topics with the default configs, and then runs {@code done}. The callback
   * also runs after a failure, so the caller must check the metadata.
   */
  public void create(Collection<String> names, Runnable done) {
    create(names, this::defaultTopic, done);
  }

  /**
   * Like {@link #create(Collection, Runnable)}, for a request that others may queue behind. Runs
   * {@code done} at the latest when the wait limit has passed, and at once while the controller is
   * known to be late. The creation goes on.
   */
  public void createWithinLimit(Collection<String> names, Runnable done) {
    if (isControllerLate) {
      if (waiting.size() < MAX_PENDING_TOPICS) {
        create(names.stream().filter(name -> !isPending(name)).toList(), () -> {});
      }
      done.run();
      return;
    }
    LimitedWait wait = new LimitedWait(done);
    create(names, wait::end);
    wait.limit();
  }

  /** Whether the topic's creation was requested, and has no result yet. */
  public boolean isPending(String name) {
    return waiting.containsKey(name);
  }

  /** Creates each missing topic with the layout and configs that {@code topicFactory} returns. */
  public void create(
      Collection<String> names, Function<String, CreatableTopic> topicFactory, Runnable done) {
    TreeSet<String> missing = new TreeSet<>();
    for (String name : names) {
      if (view.image().topics().getTopic(name) == null && missing.size() < MAX_TOPICS) {
        missing.add(name);
      }
    }
    Join join = Join.of(missing.size(), done);
    CreateTopicsRequestData request = new CreateTopicsRequestData();
    for (String name : missing) {
      List<Join> existing = waiting.get(name);
      if (existing == null) {
        request.topics().mustAdd(topicFactory.apply(name));
      } else {
        existing.add(join);
      }
    }
    if (!request.topics().isEmpty()) {
      CreationReply reply = new CreationReply(request);
      reply.names.forEach(name -> waiting.put(name, new ArrayList<>(List.of(join))));
      // Later requests must not wait for an attempt that has not started.
      Failures.runOrUndo(
          () -> freeSpace.check(() -> creator.create(request, reply), reply::fail),
          () -> reply.names.forEach(waiting::remove));
    }
  }

  /** Why the topic's latest creation failed; null if it did not, or was long ago. */
  public @Nullable String failureOf(String name) {
    return failures.get(name);
  }

  private void rememberFailure(String name, @Nullable String message) {
    failures.put(name, ErrorText.shorten(String.valueOf(message), MAX_FAILURE_CHARS));
    if (failures.size() > MAX_TOPICS) {
      failures.remove(failures.keySet().iterator().next());
    }
  }

  /** A topic with this broker's default layout. */
  public CreatableTopic defaultTopic(String name) {
    // Configs set on this broker take precedence; -1 selects the controller's default.
    CreatableTopic topic =
        new CreatableTopic()
            .setName(name)
            .setNumPartitions(InternalTopicConfig.number(properties, "num.partitions", -1))
            .setReplicationFactor(
                (short) InternalTopicConfig.number(properties, "default.replication.factor", -1));
    InternalTopicConfig internal = internalConfig(name);
    if (internal != null) {
      topic
          .setNumPartitions(internal.numPartitions())
          .setReplicationFactor(internal.replicationFactor(view.image()));
      internal
          .configs()
          .forEach((key, value) ->
              topic.configs().mustAdd(new CreatableTopicConfig().setName(key).setValue(value)));
    }
    return markAsDefault(topic);
  }

  /** Gives the topic this broker's default replication factor. */
  public CreatableTopic withDefaultReplicas(CreatableTopic topic) {
    return markAsDefault(
        topic.setReplicationFactor(defaultTopic(topic.name()).replicationFactor()));
  }

  /** The controller would take a number from this broker's configs for a user's choice. */
  private CreatableTopic markAsDefault(CreatableTopic topic) {
    if (topic.replicationFactor() != -1
        && ClusterFeatures.hasCurrentFormat(view.image())
        && topic.configs().find(DefaultReplicaMarks.REQUESTED) == null) {
      topic
          .configs()
          .mustAdd(
              new CreatableTopicConfig().setName(DefaultReplicaMarks.REQUESTED).setValue("true"));
    }
    return topic;
  }

  private @Nullable InternalTopicConfig internalConfig(String name) {
    return switch (name) {
      case Topic.GROUP_METADATA_TOPIC_NAME -> InternalTopicConfig.offsets(properties);
      case Topic.TRANSACTION_STATE_TOPIC_NAME -> InternalTopicConfig.transactions(properties);
      case Topic.SHARE_GROUP_STATE_TOPIC_NAME -> InternalTopicConfig.shareState(properties);
      default -> null;
    };
  }

  /** Clients retry many times a second, so a repeated failure is logged once. */
  private void logFailure(String message) {
    if (!message.equals(lastFailure)) {
      lastFailure = message;
      LOG.warn("{}", message);
    }
  }

  private void finish(String name) {
    List<Join> waiters = waiting.remove(name);
    if (waiters != null) {
      waiters.forEach(Join::arrive);
    }
  }

  /** Runs a callback once: when its topics have a result, or when the wait limit has passed. */
  private final class LimitedWait {
    private @Nullable Runnable done;
    private Timers.@Nullable Timer timer;

    LimitedWait(Runnable done) {
      this.done = done;
    }

    void limit() {
      if (done != null) {
        timer =
            waitLimit.start(() -> {
              isControllerLate = true;
              end();
            });
      }
    }

    void end() {
      Runnable callback = done;
      done = null;
      if (timer != null) {
        timer.cancel();
      }
      if (callback != null) {
        callback.run();
      }
    }
  }

  /** Handles the controller's response. */
  private final class CreationReply implements Reply<CreateTopicsResponseData> {
    private final List<String> names;

    CreationReply(CreateTopicsRequestData request) {
      this.names = request.topics().stream().map(CreatableTopic::name).toList();
    }

    @Override
    public void succeed(CreateTopicsResponseData result) {
      isControllerLate = false;
      for (CreatableTopicResult topic : result.topics()) {
        Errors error = Errors.forCode(topic.errorCode());
        InternalTopicConfig internal = internalConfig(topic.name());
        failures.remove(topic.name());
        if (error != Errors.NONE && error != Errors.TOPIC_ALREADY_EXISTS) {
          rememberFailure(topic.name(), topic.errorMessage());
          logFailure(
              "Could not auto-create topic %s: %s (%s)"
                  .formatted(topic.name(), topic.errorMessage(), error));
        } else if (error == Errors.NONE
            && internal != null
            && internal.explicitReplicationFactor() < 0) {
          DefaultReplicationFactor.warnIfLowered(
              view.image(), topic.name(), topic.replicationFactor(), properties);
        }
      }
      names.forEach(AutoTopicCreation.this::finish);
    }

    @Override
    public void fail(Throwable cause) {
      LOG.warn("Could not auto-create topics {}: {}", names, cause.getMessage());
      names.forEach(name -> rememberFailure(name, cause.getMessage()));
      names.forEach(AutoTopicCreation.this::finish);
    }
  }
}
