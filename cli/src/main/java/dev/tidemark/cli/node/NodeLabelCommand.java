package dev.tidemark.cli.node;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import java.io.IOException;
import java.io.InputStream;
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
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark node-label}, for the Helm chart, whose image need not have an HTTP client. */
@Command(
    name = "node-label",
    hidden = true,
    description = "In a pod: prints a label of a Kubernetes node.")
public final class NodeLabelCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final int OK = 200;

  @Parameters(index = "0", paramLabel = "NODE")
  String node = "";

  @Parameters(index = "1", paramLabel = "LABEL")
  String label = "";

  @Option(
      names = "--credentials",
      paramLabel = "DIR",
      required = true,
      description = "The directory with a service account's token and ca.crt.")
  Path credentials = Path.of("");

  @Override
  public Integer call() throws CommandException, InterruptedException {
    String host = System.getenv("KUBERNETES_SERVICE_HOST");
    String port = System.getenv("KUBERNETES_SERVICE_PORT");
    if (host == null || port == null) {
      throw CommandException.failed("KUBERNETES_SERVICE_HOST is not set; run this in a pod");
    }
    JsonNode value;
    try {
      URI uri =
          new URI("https", null, host, Integer.parseInt(port), "/api/v1/nodes/" + node, null, null);
      value = get(uri).path("metadata").path("labels").path(label);
    } catch (IOException | GeneralSecurityException | URISyntaxException e) {
      throw CommandException.failed(
          "cannot read node %s from the Kubernetes API: %s".formatted(node, FailureText.of(e)));
    }
    if (value.asText().isEmpty()) {
      throw CommandException.failed(
          "node %s has no label %s; add it, or choose another in rack.nodeLabel"
              .formatted(node, label));
    }
    System.out.println(value.asText());
    return ExitCodes.OK;
  }

  private JsonNode get(URI uri) throws IOException, GeneralSecurityException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(uri)
            .timeout(TIMEOUT)
            .header(
                "Authorization", "Bearer " + Files.readString(credentials.resolve("token")).strip())
            .build();
    HttpResponse<String> response =
        HttpClient.newBuilder()
            .sslContext(trustingTheCluster())
            .build()
            .send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != OK) {
      throw new IOException(
          "status "
              + response.statusCode()
              + "; the pod's service account must be allowed to get nodes");
    }
    return new ObjectMapper().readTree(response.body());
  }

  private SSLContext trustingTheCluster() throws IOException, GeneralSecurityException {
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    try (InputStream in = Files.newInputStream(credentials.resolve("ca.crt"))) {
      for (Certificate one : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        trusted.setCertificateEntry("ca-" + trusted.size(), one);
      }
    }
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }
}
