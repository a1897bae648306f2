package dev.tidemark.server.tls;

import static dev.tidemark.server.tls.TestCertificates.configs;
import static dev.tidemark.server.tls.TestCertificates.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The limits on handshakes, in virtual time. */
class TlsHandshakeTest {
  private final Map<String, String> configs = configs(node(), node());
  private final ListenerTls tls = new ListenerTls("SSL", "", configs, TlsCredentials.Use.SERVE);
  private final List<String> failures = new ArrayList<>();

  private EmbeddedChannel accept() {
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    tls.accept(channel, principal -> failures.add("secured"), failures::add);
    return channel;
  }

  @ParameterizedTest
  @EnumSource(names = {"BORINGSSL", "JDK"})
  void aPeersTimeoutRestartsAfterEachStepOfTheHandshake(EngineChoice engine) throws Exception {
    TestEngines.need(engine);
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    List<Runnable> tasks = new ArrayList<>();
    SSLContext context = TestCertificates.context(configs);
    new TlsHandshake(channel, tasks::add, session -> {}, failures::add)
        .accept(first -> serverEngine(engine, channel, first), 10_000);
    SSLEngine client = context.createSSLEngine();
    client.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), hello);
    channel.writeInbound(Unpooled.wrappedBuffer(hello.flip()));

    advance(channel, 15_000); // this side is too busy to run its step
    tasks.remove(0).run();
    advance(channel, 0);
    advance(channel, 9_999);
    assertThat(failures).isEmpty();

    advance(channel, 1);
    assertThat(failures).containsExactly("the handshake timed out.");
    channel.finishAndReleaseAll();
  }

  private SSLEngine serverEngine(EngineChoice engine, Channel channel, ByteBuf first) {
    return new TlsCredentials(
            "SSL", TlsCredentials.parse(configs), TlsCredentials.Use.SERVE, engine)
        .engines()
        .accepting(channel.alloc(), first);
  }

  private static void advance(EmbeddedChannel channel, long millis) {
    channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();
  }

  @Test
  void aSilentPeerIsClosedAtTheTimeout() {
    EmbeddedChannel channel = accept();

    channel.advanceTimeBy(ListenerTls.HANDSHAKE_TIMEOUT_MS - 1, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();
    assertThat(channel.isOpen()).isTrue();
    channel.advanceTimeBy(1, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();

    assertThat(channel.isOpen()).isFalse();
    assertThat(failures).containsExactly("the handshake timed out.");
  }

  @Test
  void aPartialClientHelloIsReleasedAtTheTimeout() {
    EmbeddedChannel channel = accept();
    ByteBuf partial = Unpooled.wrappedBuffer(new byte[] {22, 3, 3, 1, 0, 1});
    channel.writeInbound(partial);

    advance(channel, ListenerTls.HANDSHAKE_TIMEOUT_MS);

    assertThat(failures).containsExactly("the handshake timed out.");
    assertThat(partial.refCnt()).isZero();
  }

  @Test
  void theOldestHandshakeIsEvictedForANewOne() {
    List<EmbeddedChannel> channels = new ArrayList<>();
    for (int i = 0; i < ListenerTls.MAX_HANDSHAKES + 2; i++) {
      channels.add(accept());
    }

    assertThat(channels).filteredOn(one -> !one.isOpen()).isEqualTo(channels.subList(0, 2));
    assertThat(failures).hasSize(2).allMatch(why -> why.contains("newer handshakes"));
  }

  @ParameterizedTest
  @EnumSource(names = {"BORINGSSL", "JDK"})
  void theKeyExchangeLeavesTheEventLoopAndInputIsBoundedMeanwhile(EngineChoice engine)
      throws Exception {
    TestEngines.need(engine);
    List<Runnable> delegated = new ArrayList<>();
    EmbeddedChannel channel = new EmbeddedChannel();
    new TlsHandshake(channel, delegated::add, session -> {}, failures::add)
        .accept(first -> serverEngine(engine, channel, first), 10_000);
    SSLEngine client = TestCertificates.context(configs).createSSLEngine();
    client.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), hello);

    channel.writeInbound(Unpooled.wrappedBuffer(hello.flip()));
    assertThat(delegated).hasSize(1);
    assertThat(channel.config().isAutoRead()).isTrue();
    channel.writeInbound(Unpooled.wrappedBuffer(new byte[64 << 10]));

    assertThat(channel.config().isAutoRead()).isFalse();
    assertThat(failures).isEmpty();
  }
}
