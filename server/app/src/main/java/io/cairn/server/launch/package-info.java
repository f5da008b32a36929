/**
 * Works out the command line of the JVM that runs a server or a tool. {@code bin/.launch} runs
 * {@link io.cairn.server.launch.LaunchTool} in a short-lived JVM and executes the command that it prints.
 *
 * <p>This code delays every start. Except when it creates the class archive, it loads no library and uses no lambdas,
 * streams or regular expressions, each of which takes tens of milliseconds to initialize.
 */
@NullMarked
package io.cairn.server.launch;

import org.jspecify.annotations.NullMarked;
