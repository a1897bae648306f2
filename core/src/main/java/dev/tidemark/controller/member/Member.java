package dev.tidemark.controller.member;

import dev.tidemark.protocol.field.PrivateName;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.RegisterControllerRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.ControllerRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * A node that the controller has admitted, or whose vote it has taken. It is stored as Kafka's
 * RegisterControllerRecord, which every release keeps in snapshots and nothing else reads.
 *
 * @param directoryId of the log directory that holds the node's metadata log
 * @param brokerAddress of its inter-broker listener; null if it has none, or if that is unknown
 * @param controllerAddress null without the controller role
 * @param isSpare whether the controller may make it a voter. That ends when it becomes one, so a
 *     voter that an operator removes stays out.
 */
public record Member(
    int id,
    Uuid directoryId,
    @Nullable QuorumAddress brokerAddress,
    @Nullable QuorumAddress controllerAddress,
    boolean isSpare) {
  static final String BROKER = "BROKER";
  static final String CONTROLLER = "CONTROLLER";

  static SortedMap<Integer, Member> allIn(MetadataImage image) {
    SortedMap<Integer, Member> members = new TreeMap<>();
    image.cluster().controllers().forEach((id, stored) -> members.put(id, of(stored)));
    return members;
  }

  /** Null unless the controller has admitted this node, or has taken its vote. */
  public static @Nullable Member find(MetadataImage image, int id) {
    ControllerRegistration stored = image.cluster().controllers().get(id);
    return stored == null ? null : of(stored);
  }

  private static Member of(ControllerRegistration stored) {
    return new Member(
        stored.id(),
        stored.incarnationId(),
        address(stored, BROKER),
        address(stored, CONTROLLER),
        stored.supportedFeatures().containsKey(PrivateName.SPARE_VOTER.text()));
  }

  private static @Nullable QuorumAddress address(ControllerRegistration stored, String role) {
    return stored.node(role).map(node -> new QuorumAddress(node.host(), node.port())).orElse(null);
  }

  Member withSpare(boolean spare) {
    return new Member(id, directoryId, brokerAddress, controllerAddress, spare);
  }

  SortedMap<String, QuorumAddress> addressesByRole() {
    SortedMap<String, QuorumAddress> addresses = new TreeMap<>();
    if (brokerAddress != null) {
      addresses.put(BROKER, brokerAddress);
    }
    if (controllerAddress != null) {
      addresses.put(CONTROLLER, controllerAddress);
    }
    return addresses;
  }

  ApiMessageAndVersion toRecord() {
    var record = new RegisterControllerRecord().setControllerId(id).setIncarnationId(directoryId);
    addressesByRole()
        .forEach((role, address) ->
            record
                .endPoints()
                .add(
                    new RegisterControllerRecord.ControllerEndpoint()
                        .setName(role)
                        .setHost(address.host())
                        .setPort(address.port())));
    if (isSpare) {
      record
          .features()
          .add(
              new RegisterControllerRecord.ControllerFeature()
                  .setName(PrivateName.SPARE_VOTER.text()));
    }
    return new ApiMessageAndVersion(record, (short) 0);
  }

  /** The records that let a voter, once it is removed, get its vote back. */
  public static List<ApiMessageAndVersion> spareRecords(MetadataImage image, QuorumVoter voter) {
    Member known = allIn(image).get(voter.nodeId());
    if (known != null && known.isSpare()) {
      return List.of();
    }
    return List.of(
        new Member(
                voter.nodeId(),
                voter.directoryId(),
                known == null ? null : known.brokerAddress(),
                voter.address(),
                true)
            .toRecord());
  }
}
