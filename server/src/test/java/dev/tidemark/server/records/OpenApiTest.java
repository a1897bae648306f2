package dev.tidemark.server.records;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.http.Route;
import io.swagger.v3.oas.models.parameters.Parameter;
import io.swagger.v3.parser.OpenAPIV3Parser;
import io.swagger.v3.parser.core.models.ParseOptions;
import io.swagger.v3.parser.core.models.SwaggerParseResult;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OpenApiTest {
  @Test
  void theDocumentIsValidAndListsExactlyTheRealRoutesAndParameters() {
    ParseOptions options = new ParseOptions();
    options.setResolve(true);
    options.setResolveFully(true);
    SwaggerParseResult parsed = new OpenAPIV3Parser().readContents(OpenApi.TEXT, null, options);
    assertThat(parsed.getMessages()).isEmpty();

    List<String> documented = new ArrayList<>();
    parsed
        .getOpenAPI()
        .getPaths()
        .forEach((path, item) ->
            item.readOperationsMap()
                .forEach((method, operation) ->
                    documented.add(
                        method
                            + " "
                            + path
                            + Stream.ofNullable(operation.getParameters())
                                .flatMap(List::stream)
                                .filter(one -> one.getIn().equals("query"))
                                .map(Parameter::getName)
                                .toList())));
    List<String> real =
        new ArrayList<>(List.of("GET /livez[]", "GET /readyz[]", "GET /syncz[]", "GET /metrics[]"));
    for (Route route : new RecordRoutes(null, null, null, null).routes()) {
      real.add(route.method() + " " + String.join("/", route.segments()) + route.query());
    }
    assertThat(documented).containsExactlyInAnyOrderElementsOf(real);
  }
}
