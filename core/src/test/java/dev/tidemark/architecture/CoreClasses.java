package dev.tidemark.architecture;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;

/** Selects the core and its ports, without the tests and the virtual environment they run in. */
final class CoreClasses implements ImportOption {
  @Override
  public boolean includes(Location location) {
    return Predefined.DO_NOT_INCLUDE_TESTS.includes(location)
        && !location.contains("/dev/tidemark/virtual/");
  }
}
