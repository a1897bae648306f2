/** The benchmarks. To add one, extend {@link Workload} and list it in {@link Catalog}. */
@NullMarked
package dev.tidemark.bench.workload;

import org.jspecify.annotations.NullMarked;
