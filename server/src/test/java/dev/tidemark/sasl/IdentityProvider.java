package dev.tidemark.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.function.Consumer;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.lang.JoseException;

/** An OAuth provider on loopback that serves its JWKS and issues a token for any client id. */
public final class IdentityProvider implements AutoCloseable {
  private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

  private final RsaJsonWebKey key;
  private final HttpServer server;
  private final Path jwksFile;

  /**
   * Also writes the JWKS into {@code directory}, and lets Kafka's classes in this JVM read both.
   */
  public IdentityProvider(Path directory) throws IOException, JoseException {
    key = RsaJwkGenerator.generateJwk(2048);
    key.setKeyId("one");
    String jwks = new JsonWebKeySet(key).toJson();
    jwksFile = Files.writeString(directory.resolve("jwks.json"), jwks);
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/jwks", call -> respond(call, jwks));
    server.createContext("/token", this::issue);
    server.start();
    System.setProperty(ALLOWED_URLS, String.join(",", url("jwks"), url("token"), jwksFileUrl()));
  }

  public String url(String path) {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/" + path;
  }

  String jwksFileUrl() {
    return jwksFile.toUri().toString();
  }

  /** The configs that a broker needs to accept the tokens. */
  public Map<String, String> brokerConfigs() {
    return Map.of(
        "sasl.oauthbearer.jwks.endpoint.url", url("jwks"),
        "sasl.oauthbearer.expected.issuer", "provider",
        "sasl.oauthbearer.expected.audience", "cluster");
  }

  public String token(String user) {
    return token(user, claims -> {});
  }

  public String token(String user, Consumer<JwtClaims> change) {
    JwtClaims claims = new JwtClaims();
    claims.setSubject(user);
    claims.setIssuer("provider");
    claims.setAudience("cluster");
    claims.setIssuedAtToNow();
    claims.setExpirationTimeMinutesInTheFuture(60);
    change.accept(claims);
    JsonWebSignature signed = new JsonWebSignature();
    signed.setPayload(claims.toJson());
    signed.setKey(key.getPrivateKey());
    signed.setKeyIdHeaderValue(key.getKeyId());
    signed.setAlgorithmHeaderValue(AlgorithmIdentifiers.RSA_USING_SHA256);
    try {
      return signed.getCompactSerialization();
    } catch (JoseException e) {
      throw new AssertionError(e);
    }
  }

  private void issue(HttpExchange call) throws IOException {
    String basic = call.getRequestHeaders().getFirst("Authorization").substring("Basic ".length());
    String clientId = new String(Base64.getDecoder().decode(basic), UTF_8).split(":", 2)[0];
    respond(call, "{\"access_token\": \"%s\"}".formatted(token(clientId)));
  }

  private static void respond(HttpExchange call, String json) throws IOException {
    byte[] body = json.getBytes(UTF_8);
    call.getRequestBody().readAllBytes();
    call.getResponseHeaders().set("Content-Type", "application/json");
    call.sendResponseHeaders(200, body.length);
    call.getResponseBody().write(body);
    call.close();
  }

  /** Keeps the port bound, so that no other server receives the requests. */
  void stopServing() {
    server.removeContext("/jwks");
  }

  @Override
  public void close() {
    server.stop(0);
    System.clearProperty(ALLOWED_URLS);
  }
}
