package dev.tidemark.server.s3;

import dev.tidemark.server.fs.FileOperationException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.client.builder.AwsSyncClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;

/** Sets up the SDK's clients so that they look up nothing by themselves. */
final class SdkClients {
  private SdkClients() {}

  static ProfileFile noProfiles() {
    return ProfileFile.aggregator().build();
  }

  private static TrustManager[] trust(Path file, String setting) throws S3SetupException {
    try (InputStream in = Files.newInputStream(file)) {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (var certificate : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        store.setCertificateEntry("ca-" + store.size(), certificate);
      }
      if (store.size() == 0) {
        throw new CertificateException("it has no certificate");
      }
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return factory.getTrustManagers();
    } catch (IOException e) {
      throw new S3SetupException(
          Causes.clause(FileOperationException.of("read", file, e))
              + "; correct "
              + setting
              + " or AWS_CA_BUNDLE");
    } catch (GeneralSecurityException e) {
      throw new S3SetupException(
          "%s is not a PEM file of certificates (%s); correct %s or AWS_CA_BUNDLE"
              .formatted(file, Causes.clause(e), setting));
    }
  }

  static <B extends AwsClientBuilder<B, ?> & AwsSyncClientBuilder<B, ?>> B configure(
      B builder, S3Config config, @Nullable URI endpoint) throws S3SetupException {
    Duration silence = config.maxSilence();
    if (endpoint != null) {
      builder.endpointOverride(endpoint);
    }
    var http = UrlConnectionHttpClient.builder().connectionTimeout(silence).socketTimeout(silence);
    if (config.caFile() != null) {
      TrustManager[] trusted = trust(config.caFile(), config.nameOf("ca-file"));
      http.tlsTrustManagersProvider(() -> trusted);
    }
    return builder
        .region(Region.of(config.region()))
        // The mode 'auto', which a variable can choose, asks the instance metadata service.
        .defaultsMode(DefaultsMode.STANDARD)
        .httpClientBuilder(http)
        .overrideConfiguration(all ->
            all.defaultProfileFile(noProfiles()).retryStrategy(AwsRetryStrategy.doNotRetry()));
  }
}
