package dev.tidemark.controller.member;

import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.quorum.QuorumAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.jspecify.annotations.Nullable;

/**
 * An empty node's request for a node id. It travels in a BrokerRegistration request without a
 * cluster id, which earlier releases reject.
 *
 * @param node with its configured id, or {@link #NO_ID}
 * @param preferredId the id to give a new node if it is free, or {@link #NO_ID}
 * @param replaces the id or an address of the dead node to replace; empty for none
 * @param keptDirectories the node's other log directories, if only the first was lost
 */
public record AdmissionRequest(
    Member node, int preferredId, String replaces, List<Uuid> keptDirectories) {
  public static final int NO_ID = -1;

  /** The version of BrokerRegistration that carries the request. */
  public static final short VERSION = 4;

  public BrokerRegistrationRequestData encode() {
    var data =
        new BrokerRegistrationRequestData()
            .setBrokerId(node.id())
            .setIncarnationId(node.directoryId())
            .setLogDirs(keptDirectories);
    node.addressesByRole()
        .forEach((role, address) ->
            data.listeners()
                .add(
                    new BrokerRegistrationRequestData.Listener()
                        .setName(role)
                        .setHost(address.host())
                        .setPort(address.port())));
    byte[] text = replaces.getBytes(StandardCharsets.UTF_8);
    PrivateField.ADMISSION.put(
        data,
        ByteBuffer.allocate(Integer.BYTES + text.length).putInt(preferredId).put(text).array());
    return data;
  }

  /** Null for an ordinary registration. */
  public static @Nullable AdmissionRequest decode(BrokerRegistrationRequestData data) {
    ByteBuffer field = PrivateField.ADMISSION.bufferIn(data, Integer.BYTES);
    if (field == null) {
      return null;
    }
    QuorumAddress controller = address(data, Member.CONTROLLER);
    return new AdmissionRequest(
        new Member(
            data.brokerId(),
            data.incarnationId(),
            address(data, Member.BROKER),
            controller,
            controller != null),
        field.getInt(),
        StandardCharsets.UTF_8.decode(field).toString(),
        data.logDirs());
  }

  private static @Nullable QuorumAddress address(BrokerRegistrationRequestData data, String role) {
    var listener = data.listeners().find(role);
    return listener == null ? null : new QuorumAddress(listener.host(), listener.port());
  }
}
