package dev.tidemark.server.declared;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** Where a password is. It is read only when it is needed. */
public sealed interface PasswordSource {
  /** Returns the password, which is not empty. The exception's message says why there is none. */
  String read(Map<String, String> environment) throws IOException;

  /** An environment variable. */
  record Variable(String name) implements PasswordSource {
    @Override
    public String read(Map<String, String> environment) throws IOException {
      // A secret that was made from a file usually ends in a line break.
      String value = environment.getOrDefault(name, "").lines().findFirst().orElse("");
      if (value.isEmpty()) {
        // Another kind of name may be the password itself.
        throw new IOException(
            name.matches("[A-Z0-9_]+")
                ? "the variable " + name + " is not set"
                : "the variable in password-env is not set");
      }
      return value;
    }
  }

  /** The first line of a file. */
  record File(Path path) implements PasswordSource {
    @Override
    public String read(Map<String, String> environment) throws IOException {
      String value = DeclarationFile.text(path).lines().findFirst().orElse("");
      if (value.isEmpty()) {
        throw new IOException("the first line of " + path + " is empty");
      }
      if (!value.equals(value.strip())) { // cmd.exe's echo adds a space that nobody types at login
        throw new IOException(
            "the password in " + path + " starts or ends with whitespace; remove that");
      }
      return value;
    }
  }
}
