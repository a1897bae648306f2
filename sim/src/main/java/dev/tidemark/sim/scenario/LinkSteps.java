package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKERS;
import static dev.tidemark.sim.scenario.Slot.NAME;

import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.sim.scenario.Condition.Finding;
import dev.tidemark.sim.stage.LinkedStages;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;

/**
 * The steps and conditions for a second cluster. Like all others, they act on the current cluster.
 */
final class LinkSteps {
  static final List<Step> ALL =
      List.of(
          Step.of(
              "mirror the topic to BROKERS in the west [with SETTINGS]",
              (context, args) ->
                  context.createMirror(args.numbers(BROKERS), StageSteps.configs(args))),
          Step.of("in the east", (context, args) -> context.switchTo(context.linked().east)),
          Step.of("in the west", (context, args) -> context.switchTo(context.linked().west)),
          Step.of("hold the link", (context, args) -> context.linked().hold(true)),
          Step.of("release the link", (context, args) -> context.linked().hold(false)),
          Step.of("fence the topic", (context, args) -> setState(context, TopicLink.State.FENCED)),
          Step.of("promote the topic", (context, args) -> promoteWithMarker(context)),
          Step.of(
              "promote the topic without a marker",
              (context, args) -> setState(context, TopicLink.State.WRITABLE)),
          Step.of(
              "reverse the topic",
              (context, args) ->
                  configure(
                      context,
                      LinkedStages.mirrorConfigs(context.linked().otherThan(context.stage())))),
          Step.of(
              "read the source's group offsets",
              (context, args) -> context.offsetSync().onRead(Map.of(), nowMs(context))));

  static final List<Condition> CONDITIONS =
      List.of(
          new Condition(
              "the mirror is NAME", (context, args) -> Finding.of(args.one(NAME), state(context))),
          new Condition(
              "a promotion would lose nothing",
              (context, args) -> Finding.of("nothing", loss(context))),
          new Condition(
              "a promotion must wait",
              (context, args) ->
                  Finding.of("waits", loss(context).equals("nothing") ? "goes ahead" : "waits")),
          new Condition(
              "the group offsets wait",
              (context, args) -> Finding.of("they wait", offsets(context))),
          new Condition(
              "the group offsets may follow",
              (context, args) -> Finding.of("they may follow", offsets(context))));

  /** Longer than the interval at which a mirror measures its lag. */
  private static final long RECENT_MS = 1_500;

  private LinkSteps() {}

  /** Released scenario files count on the marker's offset. */
  private static void promoteWithMarker(ScenarioContext context) {
    context.track(
        context
            .stage()
            .operator()
            .downgrade(context.stage().anyBroker(), ClusterFeatures.LINKS_LEVEL));
    setState(context, TopicLink.State.WRITABLE);
  }

  private static void setState(ScenarioContext context, TopicLink.State state) {
    configure(context, Map.of(TopicLink.STATE, state.word()));
  }

  private static void configure(ScenarioContext context, Map<String, String> configs) {
    context.track(context.stage().operator().configureTopic(context.stage().anyBroker(), configs));
  }

  private static long nowMs(ScenarioContext context) {
    return TimeUnit.NANOSECONDS.toMillis(context.stage().cluster.scheduler.nowNs());
  }

  private static String state(ScenarioContext context) {
    MirrorStatus status = LinkedStages.status(context.stage());
    if (status == null) {
      return "without a leader";
    }
    MirrorProblem problem = status.problem();
    return problem == null ? "copying" : problem.kind().word();
  }

  private static String loss(ScenarioContext context) {
    PartitionLeader source = LinkedStages.leader(context.linked().otherThan(context.stage()));
    if (source == null) {
      return "the source has no leader";
    }
    String obstacle =
        LinkedStages.position(context.stage())
            .obstacleToPromotion(source.log().logEndOffset(), RECENT_MS);
    return obstacle == null ? "nothing" : "the mirror " + obstacle;
  }

  private static String offsets(ScenarioContext context) {
    var mirrors =
        Map.of(
            new TopicPartition(context.stage().topic(), 0), LinkedStages.position(context.stage()));
    return context.offsetSync().awaited(mirrors, nowMs(context)) == null
        ? "they may follow"
        : "they wait";
  }
}
