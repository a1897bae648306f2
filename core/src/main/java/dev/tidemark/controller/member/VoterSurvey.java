package dev.tidemark.controller.member;

import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.HealingConfig;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;

/** Gathers the inputs of the {@link VoterRule}, during one term of an active controller. */
final class VoterSurvey {
  private final Map<Uuid, Long> silentSinceMs = new HashMap<>();
  private int unpairedId = -1;

  /** Call when a change starts, with the number of voters before it. */
  void onChange(VoterRule.Change change, int voters) {
    if (change.adds() && voters % 2 == 1) {
      unpairedId = change.id();
    }
  }

  VoterRule rule(
      MetadataImage image,
      QuorumProgress quorum,
      HealingConfig healing,
      Predicate<Member> isReachable,
      long nowMs) {
    if (quorum.voters().size() % 2 == 1) {
      unpairedId = -1;
    }
    List<Uuid> silent =
        quorum.voters().stream()
            .filter(voter -> !voter.isFetching())
            .map(QuorumProgress.Replica::directoryId)
            .toList();
    silentSinceMs.keySet().retainAll(silent);
    silent.forEach(directoryId -> silentSinceMs.putIfAbsent(directoryId, nowMs));
    long deadBeforeMs =
        healing.isEnabled() && !isWideOutage(image) ? nowMs - healing.delayMs() : Long.MIN_VALUE;
    Map<Integer, Member> members = Member.allIn(image);
    return new VoterRule(
        quorum.voters().stream()
            .map(voter ->
                new VoterRule.Voter(
                    voter.id(),
                    rack(image, voter.id()),
                    health(voter, deadBeforeMs),
                    origin(voter.id(), members)))
            .toList(),
        members.values().stream()
            .filter(member -> isReady(member, image, quorum) && isReachable.test(member))
            .map(member -> new VoterRule.Spare(member.id(), rack(image, member.id())))
            .toList());
  }

  private VoterRule.Health health(QuorumProgress.Replica voter, long deadBeforeMs) {
    if (voter.isCaughtUp()) {
      return VoterRule.Health.CAUGHT_UP;
    }
    return silentSinceMs.getOrDefault(voter.directoryId(), Long.MAX_VALUE) <= deadBeforeMs
        ? VoterRule.Health.DEAD
        : VoterRule.Health.DOWN;
  }

  private VoterRule.Origin origin(int id, Map<Integer, Member> members) {
    if (id == unpairedId) {
      return VoterRule.Origin.UNPAIRED;
    }
    return members.containsKey(id) ? VoterRule.Origin.JOINED : VoterRule.Origin.OPERATOR;
  }

  /** A broker counts once it serves, so that one whose startup fails never gets a vote. */
  private static boolean isReady(Member member, MetadataImage image, QuorumProgress quorum) {
    BrokerRegistration broker = image.cluster().broker(member.id());
    boolean serves =
        broker == null
            ? member.brokerAddress() == null
            : !broker.fenced() && !broker.inControlledShutdown();
    return member.isSpare()
        && serves
        && !CordonedBrokers.contains(image, member.id())
        && quorum.observers().stream()
            .anyMatch(observer -> observer.is(member) && observer.isCaughtUp());
  }

  /** Whether several brokers are down, and more than a third of all. */
  private static boolean isWideOutage(MetadataImage image) {
    Collection<BrokerRegistration> brokers = image.cluster().brokers().values();
    return brokers.stream().filter(BrokerRegistration::fenced).count()
        > Math.max(1, brokers.size() / 3);
  }

  private static String rack(MetadataImage image, int id) {
    BrokerRegistration broker = image.cluster().broker(id);
    return broker == null ? "" : broker.rack().orElse("");
  }
}
