package dev.tidemark.sasl;

import static dev.tidemark.sasl.SaslNode.PASSWORD;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.server.sasl.HttpAuthenticator;
import dev.tidemark.server.sasl.ListenerMechanisms;
import dev.tidemark.server.sasl.ListenerSaslConfig;
import dev.tidemark.server.sasl.ScramArguments;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.image.ScramDelta;
import org.apache.kafka.image.ScramImage;
import org.jose4j.jwt.NumericDate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Authorization headers against a listener's mechanisms, with the JWKS in a file. */
class HttpAuthenticatorTest {
  private static IdentityProvider provider;
  private static ListenerMechanisms mechanisms;
  private static ScramImage users = ScramImage.EMPTY;

  private final HttpAuthenticator http = authenticator(Runnable::run);

  @BeforeAll
  static void configure(@TempDir Path directory) throws Exception {
    provider = new IdentityProvider(directory);
    Map<String, String> configs = SaslNode.configs(directory);
    configs.putAll(provider.brokerConfigs());
    configs.put("sasl.oauthbearer.jwks.endpoint.url", provider.jwksFileUrl());
    var config = new ListenerSaslConfig("SASL_PLAINTEXT", BrokerConfig.parse(configs).security());
    mechanisms = new ListenerMechanisms(config, () -> users);
  }

  @AfterAll
  static void close() {
    mechanisms.close();
    provider.close();
  }

  private static HttpAuthenticator authenticator(Executor executor) {
    return new HttpAuthenticator(List.of(mechanisms), () -> users, executor, 0);
  }

  private static void setBob(String password) {
    ScramDelta delta = new ScramDelta(users);
    String bob = "SCRAM-SHA-512=[name=bob,password=" + password + "]";
    delta.replay((UserScramCredentialRecord) ScramArguments.parse(List.of(bob)).get(0).message());
    users = delta.apply();
  }

  private static String basic(String pair) {
    return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8));
  }

  private String user(String header) {
    return http.authenticate(header).join().map(KafkaPrincipal::getName).orElse("");
  }

  @Test
  void basicIsCheckedAgainstPlainAndScramAndAChangedPasswordCountsAtOnce() {
    setBob("first:1");
    assertThat(user(basic("alice:" + PASSWORD))).isEqualTo("alice");
    assertThat(user(basic("bob:first:1"))).isEqualTo("bob");

    setBob("second");
    assertThat(user(basic("bob:first:1"))).isEmpty();
    assertThat(user(basic("bob:second"))).isEqualTo("bob");
  }

  @Test
  void onlyATokenThatTheProviderSignedForThisClusterCounts() {
    String good = provider.token("carol");
    String[] parts = good.split("\\.", -1);
    String otherClaims = provider.token("alice").split("\\.", -1)[1];
    String noAlgorithm =
        Base64.getUrlEncoder()
            .withoutPadding()
            .encodeToString("{\"alg\":\"none\"}".getBytes(UTF_8));

    assertThat(user("bearer " + good)).isEqualTo("carol");
    assertThat(
            List.of(
                parts[0] + "." + otherClaims + "." + parts[2],
                noAlgorithm + "." + parts[1] + ".",
                noAlgorithm + "." + parts[1] + "." + parts[2],
                provider.token("carol", claims -> claims.setAudience("other")),
                provider.token("carol", claims -> claims.setIssuer("other")),
                provider.token("carol", claims -> claims.unsetClaim("exp")),
                provider.token("carol", claims -> claims.unsetClaim("sub")),
                provider.token("carol", all -> all.setExpirationTime(NumericDate.fromSeconds(1)))))
        .allMatch(token -> user("Bearer " + token).isEmpty());
  }

  @Test
  void aMalformedHeaderAuthenticatesNoUser() {
    assertThat(
            List.of(
                "",
                "Basic",
                "Basic %%%",
                "Bearer",
                "Digest x",
                basic("alice"),
                basic("alice:"),
                basic(":" + PASSWORD),
                basic("a".repeat(6000) + ":x"),
                "Bearer " + basic("alice:" + PASSWORD)))
        .allMatch(header -> user(header).isEmpty());
  }

  @Test
  void waitingChecksAreBoundedAndAKnownHeaderDoesNotWait() {
    List<Runnable> queued = new ArrayList<>();
    HttpAuthenticator busy = authenticator(queued::add);
    var first = busy.authenticate(basic("alice:" + PASSWORD));
    queued.remove(0).run();
    for (int i = 0; i < 64; i++) {
      assertThat(busy.authenticate(basic("alice:" + i))).isNotDone();
    }

    assertThat(busy.authenticate(basic("alice:one more"))).isCompletedExceptionally();
    assertThat(busy.authenticate(basic("alice:" + PASSWORD))).isCompletedWithValue(first.join());
  }
}
