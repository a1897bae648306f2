package dev.tidemark.controller.member;

import static java.util.Objects.requireNonNull;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.loop.DecisionLoop;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumNodeConfig;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.quorum.RaftMetadataLog;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits nodes and carries out the {@link VoterRule}, on the active controller's control shard. It
 * sets no timer in a cluster that no node has joined, unless healing is enabled.
 */
public final class MemberControl {
  private static final Logger LOG = LoggerFactory.getLogger(MemberControl.class);
  private static final long CHECK_INTERVAL_MS = 500;

  /** Also the backoff after a change that has failed. */
  private static final int CHANGE_TIMEOUT_MS = 3_000;

  private final DecisionLoop loop;
  private final RaftMetadataLog log;
  private final QuorumNodeConfig config;
  private final Map<String, String> properties;
  private final Shard control;
  private final MemberProbes probes;
  private VoterSurvey survey = new VoterSurvey();
  private Timers.@Nullable Timer timer;
  private long nextChangeMs = Long.MIN_VALUE;

  /** {@code properties} is the content of server.properties. */
  public MemberControl(
      DecisionLoop loop,
      RaftMetadataLog log,
      QuorumNodeConfig config,
      Map<String, String> properties,
      Shard control,
      Dialer dialer) {
    this.loop = loop;
    this.log = log;
    this.config = config;
    this.properties = properties;
    this.control = control;
    this.probes = new MemberProbes(config, log, dialer, control.timers());
  }

  /** Gives an empty node its id. The reply fails with NOT_CONTROLLER on a standby. */
  public void admit(AdmissionRequest request, Reply<Admission> reply) {
    if (!loop.isActive()) {
      reply.fail(DecisionLoop.notActive());
      return;
    }
    QuorumProgress.read(
        log,
        config.listenerName(),
        progress ->
            progress.ifPresentOrElse(
                quorum ->
                    control.execute(() ->
                        loop.decideForBroker(
                            AdmissionRequest.NO_ID,
                            image ->
                                new AdmissionDecision(image, quorum, request).decide(properties),
                            reply)),
                () -> reply.fail(DecisionLoop.notActive())));
  }

  /** Starts the periodic check if it is needed. Call after commits, and on becoming active. */
  public void scheduleCheck() {
    if (timer == null
        && loop.isActive()
        && (!loop.image().cluster().controllers().isEmpty()
            || HealingConfig.of(loop.image(), properties).isEnabled())) {
      timer = control.timers().schedule(CHECK_INTERVAL_MS, this::onTimer);
    }
  }

  /** Call when this node is no longer the active controller. */
  public void stop() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    probes.callOnly(List.of());
    survey = new VoterSurvey();
  }

  private void onTimer() {
    timer = null;
    scheduleCheck();
    if (timer == null) {
      stop();
    } else {
      check();
    }
  }

  private void check() {
    if (timer != null) {
      QuorumProgress.read(
          log,
          config.listenerName(),
          progress -> progress.ifPresent(quorum -> control.execute(() -> check(quorum))));
    }
  }

  private void check(QuorumProgress quorum) {
    if (timer == null || quorum.isStatic()) {
      return;
    }
    MetadataImage image = loop.image();
    probes.callOnly(
        Member.allIn(image).values().stream()
            .filter(member ->
                !votes(member, quorum)
                    && (member.brokerAddress() == null
                        || image.cluster().broker(member.id()) != null))
            .flatMap(member -> Stream.ofNullable(member.controllerAddress()))
            .toList());
    long nowMs = control.clock().monotonicMs();
    if (nowMs < nextChangeMs) {
      return;
    }
    if (!promotions(image, quorum).isEmpty()) {
      nextChangeMs = nowMs + CHANGE_TIMEOUT_MS;
      commit(current -> promotions(current, quorum), this::checkAgain);
      return;
    }
    survey
        .rule(image, quorum, HealingConfig.of(image, properties), probes::isReachable, nowMs)
        .next()
        .ifPresent(change -> {
          nextChangeMs = nowMs + CHANGE_TIMEOUT_MS;
          survey.onChange(change, quorum.voters().size());
          LOG.info(
              "{} voter {}, because {}",
              change.adds() ? "Adding" : "Removing",
              change.id(),
              change.reason());
          if (change.adds()) {
            add(requireNonNull(Member.allIn(image).get(change.id())));
          } else {
            remove(change.id(), quorum);
          }
        });
  }

  private void checkAgain() {
    nextChangeMs = Long.MIN_VALUE;
    check();
  }

  private static boolean votes(Member member, QuorumProgress quorum) {
    return quorum.voters().stream().anyMatch(voter -> voter.is(member));
  }

  /** The records for spares that have become voters. */
  private static List<ApiMessageAndVersion> promotions(MetadataImage image, QuorumProgress quorum) {
    return Member.allIn(image).values().stream()
        .filter(member -> member.isSpare() && votes(member, quorum))
        .map(member -> member.withSpare(false).toRecord())
        .toList();
  }

  private void add(Member spare) {
    QuorumAddress address = requireNonNull(spare.controllerAddress());
    var request =
        new AddRaftVoterRequestData()
            .setClusterId(config.clusterId())
            .setTimeoutMs(CHANGE_TIMEOUT_MS)
            .setVoterId(spare.id())
            .setVoterDirectoryId(spare.directoryId());
    request
        .listeners()
        .add(
            new AddRaftVoterRequestData.Listener()
                .setName(config.listenerName())
                .setHost(address.host())
                .setPort(address.port()));
    log.handle(
        (short) 0,
        request,
        response -> onChanged(((AddRaftVoterResponseData) response).errorCode()));
  }

  /** The voter first becomes a spare, so that it can get its vote back. */
  private void remove(int id, QuorumProgress quorum) {
    Uuid directoryId =
        quorum.voters().stream()
            .filter(voter -> voter.id() == id)
            .findFirst()
            .orElseThrow()
            .directoryId();
    var request =
        new RemoveRaftVoterRequestData()
            .setClusterId(config.clusterId())
            .setVoterId(id)
            .setVoterDirectoryId(directoryId);
    long deadlineMs = nextChangeMs;
    commit(
        image ->
            Member.spareRecords(
                image, new QuorumVoter(id, directoryId, quorum.addresses().get(id))),
        () -> {
          // Later, what is known of the other voters would be too old to rely on.
          if (timer != null && control.clock().monotonicMs() < deadlineMs) {
            log.handle(
                (short) 0,
                request,
                response -> onChanged(((RemoveRaftVoterResponseData) response).errorCode()));
          }
        });
  }

  private void onChanged(short errorCode) {
    if (errorCode == Errors.NONE.code()) {
      control.execute(this::checkAgain);
    } else {
      LOG.info("The voter change has not completed: {}", Errors.forCode(errorCode));
    }
  }

  private void commit(Function<MetadataImage, List<ApiMessageAndVersion>> records, Runnable next) {
    loop.decide(
        image -> new Decision<>(records.apply(image), true),
        Reply.of(
            done -> control.execute(next),
            cause -> LOG.info("A voter change was not recorded: {}", cause.getMessage())));
  }
}
