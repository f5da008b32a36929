# shellcheck shell=bash
#
# Finds Java and starts a program with it; the scripts in this directory source this file. The Java package
# io.cairn.server.launch works out everything else: configuration, memory and the options of the JVM.

say() { printf '%s\n' "$*" >&2; }

die() {
    say "${0##*/}: $*"
    exit 1
}

# This file and .build also run on macOS, so they use only bash 3.2 and options that the BSD tools have.
SYSTEM=$(uname -s)
case $SYSTEM in
    Linux | Darwin) ;;
    *) die "the launcher needs Linux or macOS, not $SYSTEM: use WSL or the embedded server, see docs/start/install.md" ;;
esac

# require_linux: ends a script that cannot run on macOS.
require_linux() {
    [ "$SYSTEM" = Linux ] || die "this needs Linux; on macOS, run bin/cairn-server in a checkout, see docs/start/install.md"
}

MIN_JAVA=25

# no_java WHAT PACKAGE: ends the script, because it has found no suitable Java or JDK. PACKAGE is jre or jdk.
no_java() {
    local hint="on Debian 13: apt-get install openjdk-$MIN_JAVA-$2-headless"
    [ "$SYSTEM" != Darwin ] || hint='with Homebrew: brew install openjdk'
    [ -z "${CAIRN_JAVA_HOME:-}" ] || die "no $1 >= $MIN_JAVA found in $CAIRN_JAVA_HOME; change or unset CAIRN_JAVA_HOME"
    die "no $1 >= $MIN_JAVA found (JAVA_HOME, /usr/lib/jvm, PATH); $hint"
}

# The directory that contains bin/, after resolving symbolic links to the script.
CAIRN_ROOT=$(readlink -f -- "$0") || exit 1
CAIRN_ROOT=${CAIRN_ROOT%/*/*}

# The server's jar and the directory of its native libraries, in the layout of a package or of a checkout.
if [ -d "$CAIRN_ROOT/lib" ]; then
    require_linux # a package has no other native libraries
    SERVER_JAR=$CAIRN_ROOT/lib/cairn-server.jar
    NATIVE=$CAIRN_ROOT/lib/$HOSTTYPE
    build_jar() { :; } # a package has no sources
else
    SERVER_JAR=$CAIRN_ROOT/server/target/cairn-server.jar
    NATIVE=$CAIRN_ROOT/engine/target/native
    . "$CAIRN_ROOT/bin/.build"
fi

# java_major HOME: sets MAJOR to the major version of the Java in HOME, and EARLY_ACCESS to whether it is such a build, or
# fails. Reading the release file avoids starting a JVM.
java_major() {
    local version='' line pattern='^JAVA_VERSION="?([0-9.]+)' early='^JAVA(_RUNTIME)?_VERSION="?[0-9.]+-ea'
    EARLY_ACCESS=''
    if [ -r "$1/release" ]; then
        while read -r line; do
            [[ "$line" =~ $pattern ]] && version=${BASH_REMATCH[1]}
            [[ "$line" =~ $early ]] && EARLY_ACCESS=yes
        done <"$1/release"
    fi
    if [ -z "$version" ]; then
        version=$("$1/bin/java" -version 2>&1 | sed -n 's/.* version "\([0-9.]*\).*/\1/p' | head -n 1)
    fi
    MAJOR=${version%%.*}
    [ -n "$MAJOR" ]
}

# newest_home TOOL: sets NEWEST and NEWEST_HOME to the major version and home of the newest suitable Java that has
# bin/TOOL, or fails. If CAIRN_JAVA_HOME is set, it is the only candidate. Among equal versions the first wins, so that
# JAVA_HOME is preferred. An early-access build is chosen only if there is no other.
newest_home() {
    local tool=$1 home on_path rank best=0
    local -a homes
    if [ -n "${CAIRN_JAVA_HOME:-}" ]; then
        homes=("$CAIRN_JAVA_HOME")
    else
        homes=("${JAVA_HOME:-}" /usr/lib/jvm/* /usr/java/* /opt/java/* /opt/jdk* "${HOME:-/nonexistent}"/.sdkman/candidates/java/*)
        if [ "$SYSTEM" = Darwin ]; then
            homes+=({"${HOME:-}",}/Library/Java/JavaVirtualMachines/*/Contents/Home)
            homes+=({/opt/homebrew,/usr/local}/opt/openjdk*/libexec/openjdk.jdk/Contents/Home)
        fi
        # The programs in /usr/bin of macOS are stubs, which exist even without a Java.
        if on_path=$(type -P "$tool") && on_path=$(readlink -f -- "$on_path") && [ "$SYSTEM$on_path" != "Darwin/usr/bin/$tool" ]; then
            homes+=("${on_path%/bin/*}")
        fi
    fi
    NEWEST=0 NEWEST_HOME=''
    for home in "${homes[@]}"; do
        if [ -z "$home" ] || [ ! -x "$home/bin/$tool" ] || [ ! -x "$home/bin/java" ] || ! java_major "$home"; then
            continue
        fi
        rank=$MAJOR
        [ -z "$EARLY_ACCESS" ] || rank=1
        if [ "$MAJOR" -ge "$MIN_JAVA" ] && [ "$rank" -gt "$best" ]; then
            best=$rank NEWEST=$MAJOR NEWEST_HOME=$home
        fi
    done
    [ "$NEWEST" -gt 0 ]
}

# launch NAME ARGS...: replaces this process with "cairn ARGS...". NAME is cairn or cairn-server.
launch() {
    build_jar server/tools server/target/cairn-server.jar
    launch_from "$SERVER_JAR" "$@"
}

# launch_from JAR PROGRAM ARGS...: a short-lived JVM prints the commands that start the program; see LaunchTool.
launch_from() {
    local jar=$1 program=$2 terminal='' screen='' commands
    shift 2
    newest_home java || no_java Java jre
    JAVA=$NEWEST_HOME/bin/java
    # Java decodes arguments and file names in the encoding of the locale, and most containers have no locale.
    case "${LC_ALL:-${LC_CTYPE:-${LANG:-}}}" in
        *[Uu][Tt][Ff]8 | *[Uu][Tt][Ff]-8) ;;
        *) if [ "$SYSTEM" = Darwin ]; then export LC_ALL=en_US.UTF-8; else export LC_ALL=C.UTF-8; fi ;;
    esac
    # The C library would translate the system's errors, which appear in the log and in replies.
    export LANGUAGE=C
    # The jars have no libraries for musl, and RocksDB would run ldd to find out whether it needs one.
    export ROCKSDB_MUSL_LIBC=${ROCKSDB_MUSL_LIBC:-false}
    [ -t 2 ] && terminal=yes
    [ -t 1 ] && [ "${TERM:-dumb}" != dumb ] && screen=yes
    # The boot class loader reads the large jar in native code, so this JVM is done before a compiler could pay off.
    commands=$(
        for name in JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS; do # these are meant for the program
            export "CAIRN_SAVED_$name=${!name:-}"
            unset "$name"
        done
        exec "$JAVA" -XX:+UseSerialGC -Xint -XX:-UsePerfData -Xms8m -Xlog:disable -XX:+DisplayVMOutputToStderr \
            "-Dcairn.program=$program" "-Dcairn.root=$CAIRN_ROOT" "-Dcairn.terminal=$terminal" "-Dcairn.screen=$screen" \
            "-Djava.library.path=$NATIVE" "-Xbootclasspath/a:$jar" -cp "$jar" io.cairn.server.launch.LaunchTool "$@"
    ) || exit
    eval "$commands"
}
