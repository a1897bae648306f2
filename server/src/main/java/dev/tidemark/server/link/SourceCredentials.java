package dev.tidemark.server.link;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.link.LinkDialers;
import dev.tidemark.protocol.SaslLogin;
import dev.tidemark.server.net.NettyDialer;
import dev.tidemark.server.sasl.SaslLogins;
import dev.tidemark.server.tls.ListenerTls;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** A broker's TLS state and logins for the sources of links, shared by its shards. Thread-safe. */
public final class SourceCredentials implements AutoCloseable {
  private final String dir;
  private final Map<String, Loaded> byLink = new ConcurrentHashMap<>();
  private volatile boolean isClosed;

  /** What one version of a link's file gives. */
  private record Loaded(LinkFile file, @Nullable ListenerTls tls, @Nullable SaslLogin login) {
    /** The TLS handshake thread ends by itself when idle. */
    void close() {
      if (login != null) {
        login.close();
      }
    }
  }

  /**
   * @param dir the value of {@code tidemark.link.config.dir}
   */
  public SourceCredentials(String dir) {
    this.dir = dir;
  }

  /**
   * Returns one shard's access to the sources.
   *
   * @param authenticating adds a login to a dialer
   */
  public LinkDialers dialers(
      Shard shard, NettyDialer plain, BiFunction<Dialer, SaslLogin, Dialer> authenticating) {
    Map<String, Map.Entry<Loaded, LinkDialers.Access>> last = new HashMap<>();
    BiFunction<String, Loaded, LinkDialers.Access> accessOf =
        (link, loaded) -> {
          var known = last.get(link);
          if (known == null || !known.getKey().equals(loaded)) {
            Dialer secured = plain.with(loaded.tls);
            Dialer dialer =
                loaded.login == null ? secured : authenticating.apply(secured, loaded.login);
            known = Map.entry(loaded, new LinkDialers.Access(loaded.file.bootstrap(), dialer));
            last.put(link, known);
          }
          return known.getValue();
        };
    return (link, reply) ->
        shard
            .background()
            .run(
                "link " + link,
                () -> load(link),
                Reply.of(loaded -> reply.succeed(accessOf.apply(link, loaded)), reply::fail));
  }

  /** Blocks. */
  private Loaded load(String link) throws IOException {
    LinkFile file = LinkFile.read(dir, link);
    try {
      return byLink.compute(link, (name, known) -> renew(name, file, known));
    } catch (InvalidConfigException e) {
      throw file.invalid(e);
    } finally {
      if (isClosed) {
        release(byLink.remove(link));
      }
    }
  }

  private static Loaded renew(String link, LinkFile file, @Nullable Loaded known) {
    if (known != null && known.file.configs().equals(file.configs())) {
      if (known.tls != null) {
        known.tls.reloadIfChanged();
      }
      return known;
    }
    Loaded loaded =
        new Loaded(
            file,
            file.usesTls() ? ListenerTls.ofClient("link " + link, file.configs()) : null,
            file.usesSasl() ? SaslLogins.ofClient(file.configs()) : null);
    release(known);
    return loaded;
  }

  private static void release(@Nullable Loaded replaced) {
    if (replaced != null) {
      replaced.close();
    }
  }

  boolean hasOtherThan(Set<String> links) {
    return !links.containsAll(byLink.keySet());
  }

  /**
   * Ends the logins of all other links, which might otherwise refresh their tokens for ever, and
   * returns those links.
   */
  List<String> retain(Set<String> links) {
    List<String> others = byLink.keySet().stream().filter(link -> !links.contains(link)).toList();
    others.forEach(link -> release(byLink.remove(link)));
    return others;
  }

  @Override
  public void close() {
    isClosed = true;
    var _ = retain(Set.of());
  }
}
