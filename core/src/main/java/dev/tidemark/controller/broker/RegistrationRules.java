package dev.tidemark.controller.broker;

import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.ReplacedDirectories;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData.Feature;
import org.apache.kafka.common.message.BrokerRegistrationRequestData.Listener;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;

/** Validates BrokerRegistration requests (KIP-631, KIP-858). Throws {@link RejectedException}. */
public final class RegistrationRules {
  private static final int MAX_PORT = 65_535;

  private RegistrationRules() {}

  public static void checkCluster(BrokerRegistrationRequestData request, String clusterId) {
    if (!clusterId.equals(request.clusterId())) {
      throw new RejectedException(
          Errors.INCONSISTENT_CLUSTER_ID,
          "Broker %d belongs to cluster %s, but this is cluster %s: it was formatted for another cluster or connects to the wrong controller."
              .formatted(request.brokerId(), request.clusterId(), clusterId));
    }
  }

  /** Checks the broker's id, listeners, log directories and features. */
  static void checkRequest(MetadataImage image, BrokerRegistrationRequestData request) {
    if (request.brokerId() < 0) {
      throw invalid(request, "its id is negative");
    }
    if (request.isMigratingZkBroker()) {
      throw invalid(request, "it is migrating from ZooKeeper, which is not supported");
    }
    if (request.incarnationId() == null || request.incarnationId().equals(Uuid.ZERO_UUID)) {
      throw invalid(request, "it sent no incarnation id");
    }
    checkListeners(request);
    checkDirectories(image, request);
    checkFeatures(image, request);
  }

  /** The broker retries until it has fetched the replacement's record, which makes it exit. */
  static void checkNotReplaced(MetadataImage image, BrokerRegistrationRequestData request) {
    if (ReplacedDirectories.containsAny(image, request.brokerId(), request.logDirs())) {
      throw new RejectedException(
          Errors.DUPLICATE_BROKER_REGISTRATION, ReplacedDirectories.explain(request.brokerId()));
    }
  }

  private static void checkListeners(BrokerRegistrationRequestData request) {
    if (request.listeners().isEmpty()) {
      throw invalid(request, "it has no listener");
    }
    Set<String> names = new HashSet<>();
    for (Listener listener : request.listeners()) {
      if (listener.name().isEmpty() || !names.add(listener.name())) {
        throw invalid(
            request, "the listener name '" + listener.name() + "' is empty or duplicated");
      }
      if (listener.host().isEmpty() || listener.port() < 1 || listener.port() > MAX_PORT) {
        throw invalid(
            request,
            "listener %s has the invalid address '%s:%d'"
                .formatted(listener.name(), listener.host(), listener.port()));
      }
      if (!isProtocol(listener.securityProtocol())) {
        throw invalid(
            request,
            "listener %s has the unknown security protocol %d"
                .formatted(listener.name(), listener.securityProtocol()));
      }
    }
  }

  private static boolean isProtocol(short id) {
    for (SecurityProtocol protocol : SecurityProtocol.values()) {
      if (protocol.id == id) {
        return true;
      }
    }
    return false;
  }

  private static void checkDirectories(MetadataImage image, BrokerRegistrationRequestData request) {
    List<Uuid> directories = request.logDirs();
    if (directories.isEmpty()) {
      throw invalid(request, "it has no log directory");
    }
    Set<Uuid> seen = new HashSet<>();
    for (Uuid directory : directories) {
      if (DirectoryId.reserved(directory)) {
        throw invalid(request, "the directory id " + directory + " is reserved");
      }
      if (!seen.add(directory)) {
        throw invalid(request, "it has the directory id " + directory + " twice");
      }
    }
    for (BrokerRegistration other : new TreeMap<>(image.cluster().brokers()).values()) {
      if (other.id() != request.brokerId()) {
        List<Uuid> clash = other.directoryIntersection(directories);
        if (!clash.isEmpty()) {
          throw invalid(
              request,
              "the directory ids %s belong to broker %d: a log directory was copied"
                  .formatted(clash, other.id()));
        }
      }
    }
  }

  /** Rejects a broker that does not support a finalized feature level. */
  private static void checkFeatures(MetadataImage image, BrokerRegistrationRequestData request) {
    for (Map.Entry<String, Short> level : ClusterFeatures.finalizedLevels(image).entrySet()) {
      Feature feature = request.features().find(level.getKey());
      short min = feature == null ? 0 : feature.minSupportedVersion();
      short max = feature == null ? 0 : feature.maxSupportedVersion();
      if (level.getValue() < min || level.getValue() > max) {
        throw new RejectedException(
            Errors.UNSUPPORTED_VERSION,
            "Broker %d supports levels %d to %d of %s, but the cluster has finalized level %d: install another release."
                .formatted(request.brokerId(), min, max, level.getKey(), level.getValue()));
      }
    }
  }

  private static RejectedException invalid(BrokerRegistrationRequestData request, String reason) {
    return new RejectedException(
        Errors.INVALID_REGISTRATION,
        "Broker %d cannot be registered: %s.".formatted(request.brokerId(), reason));
  }
}
