package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.s3.S3Location;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** What is checked before any request is sent. */
class S3OptionsTest {
  @Test
  void aUrlNamesABucketAndAPrefix() throws Exception {
    assertThat(S3Location.parse("s3://b")).isEqualTo(new S3Location("b", ""));
    assertThat(S3Location.parse("s3://b/")).hasToString("s3://b");
    assertThat(S3Location.parse("S3://b/x y/z//")).isEqualTo(new S3Location("b", "x y/z/"));
    assertThat(S3Location.isUrl("backups/s3://b")).isFalse();
    assertThat(S3Location.isUrl("C://backups")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "s3:/b",
        "s3://",
        "gs://b",
        "s3://id:secret@b/x",
        "s3://b/x//y",
        "s3://b/../x",
        "s3:b/x",
        "s3:https://host/b",
        "arn:aws:s3:::b/x",
        " s3://b",
        "'s3://b'",
        "s3://b/x "
      })
  void aMistypedUrlIsNoDirectory(String url) {
    assertThat(S3Location.isUrl(url)).isTrue();
    assertThatThrownBy(() -> S3Options.location(url))
        .isInstanceOf(CommandException.class)
        .hasMessageNotContaining("secret");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--s3-credentials=env | needs --s3-region",
        "--s3-region=eu/west | a name such as",
        "--s3-endpoint=localhost:9000 | must be a URL",
        "--s3-endpoint=http://id:secret@localhost | without a user",
        "--s3-region=r --s3-credentials=default | must be env, file",
        "--s3-region=r --s3-credentials=file | needs --s3-key-file",
        "--s3-region=r --s3-credentials=instance --s3-key-file=f | no other kind",
        "--s3-region=r --s3-encryption=yes | AES256 or aws:kms",
        "--s3-region=r --s3-encryption=AES256 --s3-kms-key=k | only aws:kms"
      })
  void mistakesAreNamed(String options, String error) {
    S3Options parsed = CommandLine.populateCommand(new S3Options(), options.split(" ", -1));
    assertThatThrownBy(() -> parsed.config(Map.of(), Duration.ZERO))
        .hasMessageContaining(error)
        .hasMessageNotContaining("secret");
  }
}
