package dev.tidemark.schemas.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.SchemaText;
import dev.tidemark.schemas.codec.SchemaSource;
import dev.tidemark.schemas.rest.RegistryApi;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Calls any registry with Confluent's REST API. It follows no redirect, which could carry the
 * password elsewhere. Calls block, and throw {@link RegistryException}.
 */
public final class RegistryClient implements SchemaSource {
  private static final int CONNECT_TIMEOUT_MS = 3_000;
  private static final int READ_TIMEOUT_MS = 15_000;
  private static final int MAX_RESPONSE_BYTES = 64 << 20;

  private final List<String> urls;
  private final @Nullable String userInfo;
  private final @Nullable SSLContext tls;
  private volatile int preferred;

  /**
   * Does not connect yet.
   *
   * @param urls base URLs without a final slash, which are tried in turn
   * @param userInfo {@code USER:PASSWORD}
   */
  public RegistryClient(List<String> urls, @Nullable String userInfo, @Nullable SSLContext tls) {
    this.urls = List.copyOf(urls);
    this.userInfo = userInfo;
    this.tls = tls;
  }

  /** Percent-encodes a subject for a path or a query. */
  public static String encode(String subject) {
    return URLEncoder.encode(subject, UTF_8).replace("+", "%20");
  }

  public JsonNode get(String target) {
    return send("GET", target, null);
  }

  public JsonNode send(String method, String target, @Nullable JsonNode body) {
    List<String> failures = new ArrayList<>();
    for (int i = 0; i < urls.size(); i++) {
      int index = (preferred + i) % urls.size();
      try {
        JsonNode response = exchange(method, urls.get(index) + target, body);
        preferred = index;
        return response;
      } catch (IOException e) {
        failures.add(urls.get(index) + ": " + reasonOf(e));
      }
    }
    throw RegistryError.UNAVAILABLE.because(
        "The schema registry is not available (" + String.join("; ", failures) + ").");
  }

  private static String reasonOf(IOException failure) {
    String reason = String.valueOf(failure.getMessage());
    if (reason.contains("unrecognized SSL message")) {
      return "it has no TLS, so try http://";
    }
    return failure instanceof ConnectException ? "it accepts no connection" : reason;
  }

  private JsonNode exchange(String method, String url, @Nullable JsonNode body) throws IOException {
    var http = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
    if (http instanceof HttpsURLConnection https && tls != null) {
      https.setSSLSocketFactory(tls.getSocketFactory());
    }
    http.setInstanceFollowRedirects(false);
    http.setConnectTimeout(CONNECT_TIMEOUT_MS);
    http.setReadTimeout(READ_TIMEOUT_MS);
    http.setRequestMethod(method);
    http.setRequestProperty("Accept", RegistryApi.MEDIA_TYPE);
    if (userInfo != null) {
      http.setRequestProperty(
          "Authorization", "Basic " + Base64.getEncoder().encodeToString(userInfo.getBytes(UTF_8)));
    }
    if (body != null) {
      http.setDoOutput(true);
      http.setRequestProperty("Content-Type", RegistryApi.MEDIA_TYPE);
      try (OutputStream out = http.getOutputStream()) {
        out.write(body.toString().getBytes(UTF_8));
      }
    }
    int status = http.getResponseCode();
    JsonNode response =
        read(
            status < HttpURLConnection.HTTP_BAD_REQUEST
                ? http.getInputStream()
                : http.getErrorStream());
    if (status == HttpURLConnection.HTTP_OK && !response.isMissingNode()) {
      return response;
    }
    if (status == HttpURLConnection.HTTP_UNAUTHORIZED) {
      throw RegistryError.UNAUTHENTICATED.because(
          userInfo == null
              ? "The schema registry requires a login."
              : "The schema registry rejects the user or the password.");
    }
    if (!response.has("error_code")) {
      throw new IOException(
          "its response with the status " + status + " is not a schema registry's");
    }
    if (status >= HttpURLConnection.HTTP_INTERNAL_ERROR) {
      throw new IOException(response.path("message").asText());
    }
    throw RegistryError.of(response.get("error_code").asInt())
        .because(response.path("message").asText());
  }

  private static JsonNode read(@Nullable InputStream body) throws IOException {
    try (InputStream in = requireNonNullElse(body, InputStream.nullInputStream())) {
      return JsonText.parse(new String(in.readNBytes(MAX_RESPONSE_BYTES), UTF_8));
    } catch (IllegalArgumentException notJson) {
      return MissingNode.getInstance();
    }
  }

  @Override
  public SchemaText byId(int id) {
    return SchemaText.from(get("/schemas/ids/" + id));
  }

  @Override
  public SchemaText byGuid(UUID guid) {
    return SchemaText.from(get("/schemas/guids/" + guid));
  }

  @Override
  public Registered version(String subject, int version) {
    JsonNode found =
        get(
            "/subjects/"
                + encode(subject)
                + "/versions/"
                + (version == LATEST ? "latest" : version + "?deleted=true"));
    return new Registered(found.path("id").asInt(), SchemaText.from(found));
  }
}
