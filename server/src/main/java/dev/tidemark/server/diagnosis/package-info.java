/** The findings that {@code doctor}, the dashboard and the alerts share. */
@NullMarked
package dev.tidemark.server.diagnosis;

import org.jspecify.annotations.NullMarked;
