package dev.tidemark.cli.node;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The Kubernetes API as a pod of the Helm chart calls it. Its image need not have an HTTP client.
 */
final class KubernetesApi {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @Option(
      names = "--credentials",
      paramLabel = "DIR",
      required = true,
      description = "The directory with a service account's token and ca.crt.")
  Path credentials = Path.of("");

  JsonNode get(String path) throws IOException, InterruptedException {
    return new ObjectMapper().readTree(send(HttpRequest.newBuilder(uri(path, null))).body());
  }

  /**
   * Applies the object on the server. Unlike a POST, this lets a role limit the creation to one
   * name.
   *
   * @return false if another manager has given a field another value
   */
  boolean apply(String path, String manager, JsonNode object)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri(path, "fieldManager=" + manager))
            .header("Content-Type", "application/apply-patch+yaml")
            .method("PATCH", HttpRequest.BodyPublishers.ofString(object.toString()));
    return send(request).statusCode() != HttpURLConnection.HTTP_CONFLICT;
  }

  private static URI uri(String path, @Nullable String query) throws IOException {
    String host = System.getenv("KUBERNETES_SERVICE_HOST");
    String port = System.getenv("KUBERNETES_SERVICE_PORT");
    if (host == null || port == null) {
      throw new IOException("KUBERNETES_SERVICE_HOST is not set; run this in a pod");
    }
    try {
      return new URI("https", null, host, Integer.parseInt(port), path, query, null);
    } catch (URISyntaxException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    String token = Files.readString(credentials.resolve("token")).strip();
    HttpResponse<String> response =
        HttpClient.newBuilder()
            .sslContext(trustingTheCluster())
            .build()
            .send(
                request.timeout(TIMEOUT).header("Authorization", "Bearer " + token).build(),
                HttpResponse.BodyHandlers.ofString());
    int status = response.statusCode();
    if (status != HttpURLConnection.HTTP_OK
        && status != HttpURLConnection.HTTP_CREATED
        && status != HttpURLConnection.HTTP_CONFLICT) {
      // The body names the account, and the verb that it lacks.
      throw new IOException("status " + status + ": " + response.body().strip());
    }
    return response;
  }

  private SSLContext trustingTheCluster() throws IOException {
    Path file = credentials.resolve("ca.crt");
    try (InputStream in = Files.newInputStream(file)) {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      for (Certificate one : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        trusted.setCertificateEntry("ca-" + trusted.size(), one);
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot load " + file + ": " + e.getMessage(), e);
    }
  }
}
