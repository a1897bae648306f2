package dev.tidemark.cli.s3;

import java.net.URI;
import java.time.Duration;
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

  static <B extends AwsClientBuilder<B, ?> & AwsSyncClientBuilder<B, ?>> B configure(
      B builder, S3Config config, @Nullable URI endpoint) {
    Duration silence = S3Requests.maxSilence(config.timeout());
    if (endpoint != null) {
      builder.endpointOverride(endpoint);
    }
    return builder
        .region(Region.of(config.region()))
        // The mode 'auto', which a variable can choose, asks the instance metadata service.
        .defaultsMode(DefaultsMode.STANDARD)
        .httpClientBuilder(
            UrlConnectionHttpClient.builder().connectionTimeout(silence).socketTimeout(silence))
        .overrideConfiguration(
            all ->
                all.defaultProfileFile(noProfiles()).retryStrategy(AwsRetryStrategy.doNotRetry()));
  }
}
