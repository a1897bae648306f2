package dev.tidemark.cli.failover;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Renders a report as one HTML file without scripts. */
public final class RehearsalPage {
  private static final int WIDTH = 640;
  private static final int HEIGHT = 160;
  private static final int TICKS = 4;

  /** The names of a result's cells. */
  private static final List<String> FIGURES =
      List.of(
          "acks",
          "Writer gap (ms)",
          "Reader gap (ms)",
          "Acknowledged",
          "Lost",
          "Duplicates",
          "Failed");

  private static final String HEAD =
      """
      <!doctype html>
      <html lang="en">
      <meta charset="utf-8">
      <meta name="viewport" content="width=device-width, initial-scale=1">
      <title>Failover rehearsal</title>
      <style>
        :root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
        body { max-width: 52rem; margin: 2rem auto; padding: 0 1rem }
        table { display: block; overflow-x: auto; border-collapse: collapse; white-space: nowrap }
        th[scope] { text-align: left }
        th, td { padding: .3rem .8rem; text-align: right; border-bottom: 1px solid #8886 }
        text { fill: currentColor; font-size: 12px }
        polyline { fill: none; stroke: currentColor; stroke-width: 2 }
        .written { color: #2b7de9 }
        .read { color: #d2690f; stroke-dasharray: 5 4 }
      </style>
      <h1>Failover rehearsal</h1>
      """;

  private RehearsalPage() {}

  public static String render(RehearsalReport report) {
    StringBuilder page =
        new StringBuilder(HEAD)
            .append(
                "<p><b>%s</b></p>\n<p>%s</p>\n<p>%s, on %s, with request.timeout.ms=%d.</p>\n<table>"
                    .formatted(
                        report.verdict().text(),
                        report.summary(),
                        report.endedAt(),
                        report
                            .bootstrapServers()
                            .replace("&", "&amp;")
                            .replace("<", "&lt;")
                            .replace(",", ", "),
                        report.verdict().requestTimeoutMs()));
    for (int figure = 0; figure < FIGURES.size(); figure++) {
      page.append(row(figure, report.results()));
    }
    page.append(
        String.format(
            Locale.ROOT,
            """
            </table>
            <p>The plots count records <b class="written">acknowledged (solid)</b> and <b class="read">read (dashed)</b>
            at %d writes a second. A flat stretch is a gap. The shaded band lasts from the fault to the new leader.</p>
            """,
            report.recordsPerSecond()));
    report.results().forEach(result -> page.append(plot(report, result)));
    return page.append("</html>\n").toString();
  }

  private static String row(int figure, List<RehearsalReport.Result> results) {
    return results.stream()
        .map(result -> "<td>" + result.cells().get(figure) + "</td>")
        .collect(
            Collectors.joining(
                "", "<tr><th scope=\"row\">" + FIGURES.get(figure) + "</th>", "</tr>\n"));
  }

  /** Rounds up so that each tick is a multiple of a step with one significant digit. */
  private static long axisTop(long highest) {
    double step = Math.max(1, (double) highest / TICKS);
    double unit = Math.pow(10, Math.floor(Math.log10(step)));
    return Math.round(Math.ceil(step / unit) * unit) * TICKS;
  }

  private static String plot(RehearsalReport report, RehearsalReport.Result result) {
    double spanMs = (double) result.writeTimeline().size() * report.bucketMs();
    long top = axisTop(Math.max(total(result.writeTimeline()), total(result.readTimeline())));
    StringBuilder svg =
        new StringBuilder(
            String.format(
                Locale.ROOT,
                """
                <h2>acks=%s</h2>
                <svg viewBox="-60 -24 %d %d" role="img" aria-label="Records over time: writer gap %d ms, reader gap %d ms">
                """,
                result.acks(),
                WIDTH + 90,
                HEIGHT + 50,
                result.writerGapMs(),
                result.readerGapMs()));
    for (int tick = 0; tick <= TICKS; tick++) {
      int y = HEIGHT - HEIGHT * tick / TICKS;
      svg.append(
          String.format(
              Locale.ROOT,
              """
              <path d="M0 %d h%d" stroke="#8884"/><text x="-8" y="%d" text-anchor="end">%d</text>
              <text x="%d" y="%d" text-anchor="middle">%.1f s</text>
              """,
              y,
              WIDTH,
              y + 4,
              top * tick / TICKS,
              WIDTH * tick / TICKS,
              HEIGHT + 20,
              spanMs * tick / TICKS / 1000));
    }
    double electedX = WIDTH * (report.electedAtMs() / spanMs);
    double faultX = Math.max(0, electedX - WIDTH * (report.verdict().clusterGapMs() / spanMs));
    svg.append(
        String.format(
            Locale.ROOT,
            "<path d=\"M%.1f 0 H%.1f V%d H%.1f\" fill=\"#e5484d33\"/>",
            faultX,
            electedX,
            HEIGHT,
            faultX));
    return svg
        + String.format(
            Locale.ROOT,
            """
            <path d="M%.1f -4 V%d" stroke="#888"/><text x="%.1f" y="-10" text-anchor="middle">broker %d leads</text>
            <polyline class="written" points="%s"/>
            <polyline class="read" points="%s"/>
            </svg>
            """,
            electedX,
            HEIGHT,
            electedX,
            report.to(),
            points(result.writeTimeline(), top),
            points(result.readTimeline(), top));
  }

  private static String points(List<Integer> timeline, long top) {
    StringBuilder points = new StringBuilder();
    for (int i = 0; i < timeline.size(); i++) {
      double sum = timeline.get(i);
      points.append(
          String.format(
              Locale.ROOT,
              " %.1f,%.1f",
              WIDTH * (i + 1.0) / timeline.size(),
              HEIGHT * (1 - sum / top)));
    }
    return points.toString();
  }

  private static long total(List<Integer> timeline) {
    return timeline.stream().mapToLong(count -> count).max().orElse(0);
  }
}
