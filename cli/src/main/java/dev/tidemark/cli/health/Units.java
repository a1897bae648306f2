package dev.tidemark.cli.health;

import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;

/** Sizes and rates in decimal megabytes, independent of the locale. */
public final class Units {
  private static final Pattern SIZE =
      Pattern.compile("(\\d{1,15}(?:\\.\\d{1,6})?) ?(?:([kKMGT]i?)?(B))?(?:/s)?");

  private Units() {}

  /** Parses {@code 20} (megabytes), {@code 1.5GB} or {@code 512KiB/s} into bytes. */
  public static final class Converter implements CommandLine.ITypeConverter<Double> {
    @Override
    public Double convert(String text) {
      Matcher parts = SIZE.matcher(text.strip());
      if (!parts.matches()) {
        throw new CommandLine.TypeConversionException(
            "'"
                + text
                + "' is not a size or rate in bytes; use forms such as 20 (MB), 1.5GB or 512KiB/s");
      }
      String prefix = parts.group(3) == null ? "M" : Objects.toString(parts.group(2), " ");
      return Math.rint(
          Double.parseDouble(parts.group(1))
              * Math.pow(
                  prefix.endsWith("i") ? 1024 : 1000,
                  " KMGT".indexOf(Character.toUpperCase(prefix.charAt(0)))));
    }
  }

  /** Formats bytes, such as {@code 12,000 MB}. */
  public static String megabytes(double bytes) {
    return number(bytes / 1e6) + " MB";
  }

  /** Formats with one decimal, or with two significant digits below 1. */
  public static String number(double value) {
    int decimals = value <= 0 || value >= 1 ? 1 : 1 - (int) Math.floor(Math.log10(value));
    return new DecimalFormat(
            "#,##0." + "#".repeat(decimals), DecimalFormatSymbols.getInstance(Locale.ROOT))
        .format(value);
  }
}
