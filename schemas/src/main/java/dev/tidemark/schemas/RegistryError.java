package dev.tidemark.schemas;

import java.util.Arrays;

/** The values of {@code error_code}. The first three digits are the HTTP status. */
public enum RegistryError {
  BAD_REQUEST(400),
  UNAUTHENTICATED(401),
  FORBIDDEN(40301),
  NO_ROUTE(404),
  SUBJECT_NOT_FOUND(40401),
  VERSION_NOT_FOUND(40402),
  SCHEMA_NOT_FOUND(40403),
  SUBJECT_SOFT_DELETED(40404),
  SUBJECT_NOT_SOFT_DELETED(40405),
  VERSION_SOFT_DELETED(40406),
  VERSION_NOT_SOFT_DELETED(40407),
  NO_SUBJECT_CONFIG(40408),
  NO_SUBJECT_MODE(40409),
  WRONG_METHOD(405),
  INCOMPATIBLE(40901),
  INVALID_SCHEMA(42201),
  INVALID_VERSION(42202),
  INVALID_LEVEL(42203),
  INVALID_MODE(42204),
  NOT_PERMITTED(42205),
  REFERENCED(42206),
  INVALID_SUBJECT(42208),
  INVALID_RECORD(422),
  UNAVAILABLE(503);

  private static final int STATUS_LIMIT = 1_000;

  private final int code;

  RegistryError(int code) {
    this.code = code;
  }

  /** Another registry may use further codes. */
  public static RegistryError of(int code) {
    return Arrays.stream(values())
        .filter(error -> error.code == code)
        .findFirst()
        .orElse(BAD_REQUEST);
  }

  public int code() {
    return code;
  }

  public int status() {
    return code < STATUS_LIMIT ? code : code / 100;
  }

  public RegistryException because(String message) {
    return new RegistryException(this, message);
  }
}
