package dev.tidemark.server.s3;

import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A place such as {@code s3://backups/main}.
 *
 * @param prefix empty, or ending with a slash
 */
public record S3Location(String bucket, String prefix) {
  private static final Pattern URL = Pattern.compile("(?i)s3://([\\w.-]+)(?:/(\\P{Cntrl}*?)/*)?");

  /** Also matches a mistyped URL, which must not become the name of a local directory. */
  private static final Pattern SCHEME =
      Pattern.compile("(?is)[\\s\"']*(s3:|arn:|[a-z][a-z0-9+]+://).*");

  public static boolean isUrl(String text) {
    return SCHEME.matcher(text).matches();
  }

  public static S3Location parse(String text) throws S3SetupException {
    return parse(text, S3Caller.COMMAND);
  }

  public static S3Location parse(String text, S3Caller caller) throws S3SetupException {
    Matcher url = URL.matcher(text);
    if (!url.matches() || !text.equals(text.strip())) {
      // The text is not repeated, since some tools take keys inside the URL.
      throw new S3SetupException(
          "a bucket is named as s3://BUCKET/PREFIX, without quotes or spaces around it; a server other than Amazon's goes into "
              + caller.nameOf("endpoint"));
    }
    String path = url.group(2) == null ? "" : url.group(2);
    if (!path.isEmpty()
        && Arrays.stream(path.split("/", -1)).anyMatch(part -> part.matches("[.]{0,2}"))) {
      throw new S3SetupException(
          text + " has '//', '.' or '..' in its prefix, which stores treat differently; remove it");
    }
    return new S3Location(url.group(1), path.isEmpty() ? "" : path + "/");
  }

  /** The URL of the object with this key below the prefix. */
  public String urlOf(String key) {
    return "s3://" + bucket + "/" + prefix + key;
  }

  @Override
  public String toString() {
    String url = urlOf("");
    return url.substring(0, url.length() - 1);
  }
}
