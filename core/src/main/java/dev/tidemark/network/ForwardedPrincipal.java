package dev.tidemark.network;

import dev.tidemark.shard.Failures;
import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DefaultPrincipalData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Serializes the principal of an Envelope as Kafka's default principal builder does (KIP-590). */
public final class ForwardedPrincipal {
  private ForwardedPrincipal() {}

  public static byte[] write(KafkaPrincipal principal) {
    DefaultPrincipalData data =
        new DefaultPrincipalData()
            .setType(principal.getPrincipalType())
            .setName(principal.getName())
            .setTokenAuthenticated(principal.tokenAuthenticated());
    return MessageUtil.toVersionPrefixedBytes(DefaultPrincipalData.HIGHEST_SUPPORTED_VERSION, data);
  }

  /** Throws {@link InvalidRequestException} if the bytes are malformed. */
  public static KafkaPrincipal read(byte[] bytes) {
    return Failures.tryGet(
        () -> {
          ByteBuffer buffer = ByteBuffer.wrap(bytes);
          short version = buffer.getShort();
          DefaultPrincipalData data =
              new DefaultPrincipalData(new ByteBufferAccessor(buffer), version);
          return new KafkaPrincipal(data.type(), data.name(), data.tokenAuthenticated());
        },
        e -> {
          throw new InvalidRequestException("the principal in the envelope cannot be read", e);
        });
  }
}
