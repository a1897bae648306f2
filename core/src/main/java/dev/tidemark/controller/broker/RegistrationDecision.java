package dev.tidemark.controller.broker;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.env.Probe;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.RestoredProducerIds;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.SyncedTopicsField;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Decides BrokerRegistration (KIP-631). The broker epoch is the offset of the registration record.
 * A broker is registered as fenced, unless it runs in the controller's process (standalone).
 *
 * <p>A new incarnation is rejected while the previous one may be alive ({@link Succession}). If the
 * last registered incarnation did not shut down cleanly, unsynced records may be lost. The broker
 * is then removed from the ISR and ELR (KIP-966), except in topics whose records it synced before
 * acknowledging them.
 */
public final class RegistrationDecision {
  /**
   * The result of a registration.
   *
   * @param isNew false if this incarnation was already registered
   */
  public record Registered(long brokerEpoch, boolean isNew) {}

  private final ElectionContext context;
  private final MetadataDraft draft;
  private final BrokerRegistrationRequestData request;
  private final boolean isLocal;

  /**
   * The partitions that earlier batches have changed. A standalone node is elected again at once,
   * so the metadata does not show which still need their new leader epoch.
   */
  private final Set<PartitionKey> handled;

  private RegistrationDecision(
      MetadataImage image,
      ElectionContext context,
      BrokerRegistrationRequestData request,
      boolean isLocal,
      Set<PartitionKey> handled) {
    this.context = context;
    this.draft = context.draft(image);
    this.request = request;
    this.isLocal = isLocal;
    this.handled = handled;
  }

  /**
   * Decides for a remote broker. {@code nextOffset} returns the offset that the first record will
   * get.
   */
  public static Decision<Registered> decide(
      MetadataImage image,
      ElectionContext context,
      Succession succession,
      BrokerRegistrationRequestData request,
      Function<MetadataImage, Long> nextOffset,
      long nowMs) {
    RegistrationRules.checkRequest(image, request);
    RegistrationRules.checkNotReplaced(image, request);
    BrokerRegistration existing = image.cluster().broker(request.brokerId());
    if (existing != null) {
      if (existing.incarnationId().equals(request.incarnationId())) {
        return Decision.of(
            new Registered(existing.epoch(), false)); // a retry after a lost response
      }
      checkIsLater(existing, request);
      succession.check(existing, request, nextOffset.apply(image), nowMs);
      if (!SyncedTopicsField.get(request).isEmpty()) {
        context.liveness().onRecovering(existing.id(), nowMs);
      }
    } else if (context
        .liveness()
        .isLeasedToAnother(request.brokerId(), request.previousBrokerEpoch(), nowMs)) {
      throw new RejectedException(
          Errors.DUPLICATE_BROKER_REGISTRATION,
          "Broker %d was unregistered, but may serve until its lease expires: try again."
              .formatted(request.brokerId()));
    }
    return decide(image, context, request, false, new HashSet<>(), nextOffset);
  }

  /**
   * Decides for the broker in this process, which holds its log directory locks and needs no
   * heartbeats.
   */
  public static Decision<Registered> decideLocal(
      MetadataImage image,
      ElectionContext context,
      BrokerRegistrationRequestData request,
      Function<MetadataImage, Long> nextOffset) {
    RegistrationRules.checkRequest(image, request);
    return decide(image, context, request, true, new HashSet<>(), nextOffset);
  }

  /**
   * Rejects a request whose sender has not seen the current registration. It may be a delayed
   * request from an earlier incarnation, so sharing a log directory does not prove that the
   * registered incarnation is dead.
   */
  private static void checkIsLater(
      BrokerRegistration existing, BrokerRegistrationRequestData request) {
    if (PrivateField.KNOWN_REGISTRATION.longIn(request, existing.epoch()) < existing.epoch()) {
      throw new RejectedException(
          Errors.STALE_BROKER_EPOCH,
          "Broker %d has epoch %d, which this registration has not seen: it is from an earlier incarnation, or the broker must first catch up with the metadata."
              .formatted(existing.id(), existing.epoch()));
    }
  }

  private static Decision<Registered> decide(
      MetadataImage image,
      ElectionContext context,
      BrokerRegistrationRequestData request,
      boolean isLocal,
      Set<PartitionKey> handled,
      Function<MetadataImage, Long> nextOffset) {
    return new RegistrationDecision(image, context, request, isLocal, handled)
        .run(
            nextOffset.apply(image),
            later -> decide(later, context, request, isLocal, handled, nextOffset));
  }

  private Decision<Registered> run(
      long brokerEpoch, Function<MetadataImage, Decision<Registered>> redo) {
    int id = request.brokerId();
    BrokerRegistration existing = draft.image().cluster().broker(id);
    RegisterBrokerRecord record = record(brokerEpoch);
    draft.markStopped(id);
    draft.setBroker(id, BrokerRegistration.fromRecord(record));
    boolean afterCleanShutdown =
        existing != null && existing.epoch() == request.previousBrokerEpoch();
    if (!leavePartitions(afterCleanShutdown)) {
      handled.addAll(draft.changedPartitions());
      return Decision.first(draft.records(), redo);
    }
    // This is the first record of the batch, so its offset equals the broker epoch.
    draft.add(record, draft.version().registerBrokerRecordVersion());
    if (PrivateField.RESTORED.isIn(request)) {
      RestoredProducerIds.coverAll(draft.image())
          .ifPresent(end -> draft.add(end.message(), end.version()));
    }
    if (isLocal && !BrokerTransitions.electOn(draft, id)) {
      return Decision.first(draft.records(), later -> electRemaining(later, brokerEpoch));
    }
    return draft.decision(new Registered(brokerEpoch, true));
  }

  /** Returns false if the batch is full and more partitions must be changed first. */
  private boolean leavePartitions(boolean afterCleanShutdown) {
    if (!afterCleanShutdown) {
      Probe.UNCLEAN_STOP.reached();
      Set<Uuid> synced = SyncedTopicsField.get(request);
      if (!BrokerTransitions.stopUncleanly(
          draft,
          request.brokerId(),
          key -> !synced.contains(key.topicId()) && !handled.contains(key))) {
        return false;
      }
      if (!SyncedTopicsField.isPresent(request)
          && !BrokerTransitions.forgetLastLeader(draft, request.brokerId())) {
        return false;
      }
    }
    return isLocal || BrokerTransitions.leaveIsrs(draft, request.brokerId());
  }

  private Decision<Registered> electRemaining(MetadataImage later, long brokerEpoch) {
    MetadataDraft rest = context.draft(later);
    boolean done = BrokerTransitions.electOn(rest, request.brokerId());
    return done
        ? rest.decision(new Registered(brokerEpoch, true))
        : Decision.first(rest.records(), next -> electRemaining(next, brokerEpoch));
  }

  private RegisterBrokerRecord record(long brokerEpoch) {
    RegisterBrokerRecord record =
        new RegisterBrokerRecord()
            .setBrokerId(request.brokerId())
            .setIncarnationId(request.incarnationId())
            .setBrokerEpoch(brokerEpoch)
            .setRack(request.rack())
            .setFenced(!isLocal)
            .setInControlledShutdown(false)
            .setLogDirs(List.copyOf(request.logDirs()));
    request
        .listeners()
        .forEach(listener ->
            record
                .endPoints()
                .add(
                    new RegisterBrokerRecord.BrokerEndpoint()
                        .setName(listener.name())
                        .setHost(listener.host())
                        .setPort(listener.port())
                        .setSecurityProtocol(listener.securityProtocol())));
    request
        .features()
        .forEach(feature ->
            record
                .features()
                .add(
                    new RegisterBrokerRecord.BrokerFeature()
                        .setName(feature.name())
                        .setMinSupportedVersion(feature.minSupportedVersion())
                        .setMaxSupportedVersion(feature.maxSupportedVersion())));
    return record;
  }

  /** Builds the registration request of a broker of this release. */
  public static BrokerRegistrationRequestData request(
      BrokerIncarnation broker, long previousBrokerEpoch) {
    BrokerRegistrationRequestData request =
        new BrokerRegistrationRequestData()
            .setBrokerId(broker.brokerId())
            .setIncarnationId(broker.incarnationId())
            .setRack(broker.rack().orElse(null))
            .setLogDirs(broker.directoryIds())
            .setPreviousBrokerEpoch(previousBrokerEpoch);
    for (BrokerIncarnation.Listener listener : broker.listeners()) {
      request
          .listeners()
          .add(
              new BrokerRegistrationRequestData.Listener()
                  .setName(listener.name())
                  .setHost(listener.host())
                  .setPort(listener.port())
                  .setSecurityProtocol(listener.securityProtocol()));
    }
    ClusterFeatures.supported()
        .forEach((name, range) ->
            request
                .features()
                .add(
                    new BrokerRegistrationRequestData.Feature()
                        .setName(name)
                        .setMinSupportedVersion(range.min())
                        .setMaxSupportedVersion(range.max())));
    return request;
  }
}
