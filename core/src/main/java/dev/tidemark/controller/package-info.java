/** The controller: decides changes to brokers, leaders, ISRs, topics and configs. */
@NullMarked
package dev.tidemark.controller;

import org.jspecify.annotations.NullMarked;
