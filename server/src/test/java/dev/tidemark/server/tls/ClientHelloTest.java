package dev.tidemark.server.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the first record of the JDK's client. */
class ClientHelloTest {
  private static final Set<Integer> X25519 = Set.of(29);

  private static ByteBuf hello(String... protocols) throws Exception {
    SSLEngine client = SSLContext.getDefault().createSSLEngine();
    client.setUseClientMode(true);
    client.setEnabledProtocols(protocols);
    ByteBuffer record = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), record);
    return Unpooled.wrappedBuffer(record.flip());
  }

  @Test
  void anOfferNeedsBothTheVersionAndAGroup() throws Exception {
    assertThat(ClientHello.offersTls13(hello("TLSv1.2", "TLSv1.3"), X25519)).isTrue();
    assertThat(ClientHello.offersTls13(hello("TLSv1.2"), X25519)).isFalse();
    assertThat(ClientHello.offersTls13(hello("TLSv1.3"), Set.of(0xfe00))).isFalse();
  }

  @Test
  void everyPrefixIsPartialAndOffersNothing() throws Exception {
    ByteBuf hello = hello("TLSv1.3");

    for (int length = 0; length < hello.readableBytes(); length++) {
      assertThat(ClientHello.isPartial(hello.slice(0, length))).isTrue();
      assertThat(ClientHello.offersTls13(hello.slice(0, length), X25519)).isFalse();
    }
    assertThat(ClientHello.isPartial(hello)).isFalse();
  }

  @Test
  void aCorruptByteIsLeftForTheEngineToReject() throws Exception {
    ByteBuf hello = hello("TLSv1.3");

    for (int i = 0; i < hello.readableBytes(); i++) {
      ByteBuf corrupt = Unpooled.copiedBuffer(hello).setByte(i, 0xff);
      assertThatNoException().isThrownBy(() -> ClientHello.offersTls13(corrupt, X25519));
      assertThat(corrupt.readerIndex()).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"00", "474554", "1600000010", "160303ffff"})
  void bytesThatCannotStartAHandshakeAreNotWaitedFor(String hex) {
    assertThat(ClientHello.isPartial(Unpooled.wrappedBuffer(HexFormat.of().parseHex(hex))))
        .isFalse();
  }
}
