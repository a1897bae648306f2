package dev.tidemark.server.sasl;

import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.ScramRecords;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Reads the values of {@code format --add-scram}, in the syntax of kafka-storage (KIP-900). */
public final class ScramArguments {
  private static final String FORM = "SCRAM-SHA-256=[name=NAME,password=PASSWORD]";
  private static final Pattern ARGUMENT = Pattern.compile("(SCRAM-SHA-(?:256|512))=\\[(.*)]");
  private static final Pattern FIELD =
      Pattern.compile(
          "\\s*(name|password|salt|saltedpassword|iterations)=(?:\"([^\"]*)\"|([^,]*))(?:,|$)");

  private ScramArguments() {}

  /** Throws {@link IllegalArgumentException}, whose message never quotes an argument. */
  public static List<ApiMessageAndVersion> parse(List<String> arguments) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (String argument : arguments) {
      try {
        records.add(parse(argument.strip()));
      } catch (RejectedException | IllegalArgumentException | GeneralSecurityException e) {
        throw new IllegalArgumentException(
            "--add-scram number %d: %s".formatted(records.size() + 1, e.getMessage()), e);
      }
    }
    return records;
  }

  private static ApiMessageAndVersion parse(String argument) throws GeneralSecurityException {
    if (argument.lines().count() > 1) {
      throw new IllegalArgumentException(
          "it contains a line break. If a config provider reads a file, write that file with printf, not echo");
    }
    Matcher whole = ARGUMENT.matcher(argument);
    if (!whole.matches()) {
      throw new IllegalArgumentException("write " + FORM + ", or the same with SCRAM-SHA-512");
    }
    Map<String, String> fields = fields(whole.group(2));
    String name = fields.getOrDefault("name", "");
    String password = fields.getOrDefault("password", "");
    String salt = fields.get("salt");
    String salted = fields.get("saltedpassword");
    if (name.isEmpty()
        || (salted == null ? password.isEmpty() : salt == null || !password.isEmpty())) {
      throw new IllegalArgumentException(
          "give a name and either a password, or salt and saltedpassword in Base64");
    }
    ScramMechanism mechanism = ScramMechanism.forMechanismName(whole.group(1));
    String count = fields.getOrDefault("iterations", String.valueOf(mechanism.minIterations()));
    if (!count.matches("\\d{1,9}")) {
      throw new IllegalArgumentException("iterations must be a whole number");
    }
    int iterations = Integer.parseInt(count);
    ScramRecords.checkIterations(mechanism, iterations);
    ScramFormatter formatter = new ScramFormatter(mechanism);
    byte[] saltBytes =
        salt == null ? formatter.secureRandomBytes() : Base64.getDecoder().decode(salt);
    byte[] saltedPassword =
        salted == null
            ? formatter.saltedPassword(password, saltBytes, iterations)
            : Base64.getDecoder().decode(salted);
    return ScramRecords.upsertion(name, mechanism, saltBytes, saltedPassword, iterations);
  }

  private static Map<String, String> fields(String text) {
    Map<String, String> fields = new HashMap<>();
    Matcher field = FIELD.matcher(text);
    for (int at = 0; at < text.length(); at = field.end()) {
      if (!field.region(at, text.length()).lookingAt()
          || fields.put(field.group(1), field.group(field.group(2) == null ? 3 : 2)) != null) {
        throw new IllegalArgumentException(
            "the fields are name, password, iterations, salt and saltedpassword, each at most once; put a value with a comma in double quotes");
      }
    }
    return fields;
  }
}
