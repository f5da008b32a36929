# shellcheck shell=bash
# shellcheck disable=SC2034 # The launchers use the variables that are set here.
#
# Functions shared by the launchers in this directory; source this file, do not run it. It needs Bash, because Debian's
# sh has no arrays. Code that runs at every start avoids subprocesses, which cost 1 to 2 ms each.
#
# Defines: CAIRN_ROOT, SERVER_JAR, NATIVE, die, say, find_java, find_jdk, build_jar, java_flags, memory_budget,
# fit_memory, choose_collector, utf8_locale, use_class_archive.

# The directory that contains bin/, after resolving symbolic links to the launcher.
CAIRN_ROOT=$(readlink -f -- "$0") || exit 1
CAIRN_ROOT=${CAIRN_ROOT%/*/*}

# The server's jar and the directory of its native libraries, in the layout of a package or of the build.
if [ -d "$CAIRN_ROOT/lib" ]; then
    SERVER_JAR=$CAIRN_ROOT/lib/cairn-server.jar
    NATIVE=$CAIRN_ROOT/lib/$HOSTTYPE
else
    SERVER_JAR=$CAIRN_ROOT/server/target/cairn-server.jar
    NATIVE=$CAIRN_ROOT/engine/target/native
fi

say() { printf '%s\n' "$*" >&2; }

die() {
    say "$(basename -- "$0"): $*"
    exit 1
}

# java_major HOME: sets MAJOR to the major version of the Java in HOME, or fails. Reading the release file avoids
# starting a JVM.
java_major() {
    local version='' line
    if [ -r "$1/release" ]; then
        while read -r line; do
            [[ "$line" =~ ^JAVA_VERSION=\"?([0-9.]+) ]] && version=${BASH_REMATCH[1]} && break
        done <"$1/release"
    fi
    if [ -z "$version" ]; then
        version=$("$1/bin/java" -version 2>&1 | sed -n 's/.* version "\([0-9.]*\).*/\1/p' | head -n 1)
    fi
    case $version in
        1.*) version=${version#1.} ;;
    esac
    MAJOR=${version%%.*}
    [ -n "$MAJOR" ]
}

# newest_home TOOL: sets NEWEST and NEWEST_HOME to the major version and home of the newest Java >= 17 that has
# bin/TOOL, or fails. If CAIRN_JAVA_HOME is set, it is the only candidate. Among equal versions the first wins, so that
# JAVA_HOME is preferred.
newest_home() {
    local tool=$1 home on_path
    local -a homes
    if [ -n "${CAIRN_JAVA_HOME:-}" ]; then
        homes=("$CAIRN_JAVA_HOME")
    else
        homes=("${JAVA_HOME:-}" /usr/lib/jvm/* /usr/java/* /opt/java/* /opt/jdk* "${HOME:-/nonexistent}"/.sdkman/candidates/java/*)
        if on_path=$(type -P "$tool") && on_path=$(readlink -f -- "$on_path"); then
            homes+=("${on_path%/bin/*}")
        fi
    fi
    NEWEST=0 NEWEST_HOME=''
    for home in "${homes[@]}"; do
        if [ -z "$home" ] || [ ! -x "$home/bin/$tool" ] || [ ! -x "$home/bin/java" ] || ! java_major "$home"; then
            continue
        fi
        if [ "$MAJOR" -ge 17 ] && [ "$MAJOR" -gt "$NEWEST" ]; then
            NEWEST=$MAJOR NEWEST_HOME=$home
        fi
    done
    [ "$NEWEST" -gt 0 ]
}

# Sets JAVA and JAVA_MAJOR for running; a JRE is enough.
find_java() {
    newest_home java || die "no Java >= 17 found (JAVA_HOME, /usr/lib/jvm, PATH); on Debian: apt-get install openjdk-17-jre-headless"
    JAVA_MAJOR=$NEWEST
    JAVA=$NEWEST_HOME/bin/java
}

# Sets JDK and JDK_MAJOR for building, which needs a compiler.
find_jdk() {
    newest_home javac || return 1
    JDK_MAJOR=$NEWEST
    JDK=$NEWEST_HOME
}

# stale JAR: true if a source or a build file is newer than JAR. CAIRN_NO_BUILD=1 skips the check.
stale() {
    [ -n "${CAIRN_NO_BUILD:-}" ] && return 1
    [ -n "$(find "$CAIRN_ROOT"/{.,*,*/*}/pom.xml "$CAIRN_ROOT"/{*,*/*}/src/main -newer "$1" -print -quit 2>/dev/null)" ]
}

# being_built JAR: true while another launcher is building the jar, which exists before it is complete.
being_built() {
    local lock=${1%/*}/launch-build.lock
    [ -e "$lock" ] && [ -w "$lock" ] && ! flock -n "$lock" true
}

# build_jar MODULE JAR: builds CAIRN_ROOT/JAR unless it is up to date. A jar that is read-only or belongs to another
# user is treated as an installed copy and is never rebuilt.
build_jar() {
    local module=$1 jar=$CAIRN_ROOT/$2 log
    [ -f "$CAIRN_ROOT/lib/${jar##*/}" ] && return 0 # a package has no sources
    if [ -f "$jar" ] && ! being_built "$jar" && { [ ! -O "$jar" ] || [ ! -w "$jar" ] || ! stale "$jar"; }; then
        return 0
    fi
    if ! command -v mvn >/dev/null || ! find_jdk; then
        [ -f "$jar" ] && return 0
        command -v mvn >/dev/null || die "$2 is not built and Maven (mvn >= 3.8) is not installed; on Debian: apt-get install maven"
        die "$2 is not built and no JDK >= 17 (with javac) was found; on Debian: apt-get install openjdk-17-jdk-headless"
    fi
    mkdir -p -- "${jar%/*}" || die "cannot write to ${jar%/*}"
    log=${jar%/*}/launch-build.log
    (
        # Concurrent launchers build only once.
        flock 9
        if [ -f "$jar" ] && ! stale "$jar"; then
            exit 0
        fi
        say "cairn: building $2 with Java $JDK_MAJOR; this takes about a minute ..."
        # Maven overwrites the jar in place, which would crash a server that runs from it at the next class load.
        # Replace the jar with a copy first, so that the running server keeps the old inode.
        if [ -f "$jar" ]; then
            cp -p -- "$jar" "$jar.copy" && mv -f -- "$jar.copy" "$jar" || exit 1
        fi
        cd -- "$CAIRN_ROOT" &&
            JAVA_HOME=$JDK mvn -B -q -DskipTests -Pquick,jar -pl "$module" -am package >"$log" 2>&1 </dev/null
    ) 9>"${jar%/*}/launch-build.lock" || {
        tail -n 40 -- "$log" >&2
        die "building $2 failed; the full output is in $log"
    }
    [ -f "$jar" ] || die "the build succeeded but did not create $2; see $log"
    # A build with nothing to do leaves the jar older than the file that triggered it.
    touch -- "$jar"
}

# Sets FLAGS to the options that the JVM of JAVA_MAJOR needs to run Cairn without warnings. Sets OPENS to the additional
# options for a start without -jar, where the manifest does not supply them.
java_flags() {
    # With access to java.nio, Netty allocates direct memory without cleaners.
    OPENS=(
        --add-opens=java.base/java.nio=ALL-UNNAMED
        --add-opens=java.base/jdk.internal.misc=ALL-UNNAMED
    )
    [ "$JAVA_MAJOR" -ge 22 ] && OPENS+=(--enable-native-access=ALL-UNNAMED)
    FLAGS=(
        -Dio.netty.tryReflectionSetAccessible=true
        -Dfile.encoding=UTF-8
        # Otherwise the first client waits for the flight recorder to initialize, although nothing is recorded.
        -Dio.netty.jfr.enabled=false
        # Netty's leak detection samples one buffer in this many. The default of 128 costs 2 percent.
        -Dio.netty.leakDetection.samplingInterval=8192
        # Otherwise every start unpacks the native libraries into /tmp.
        "-Djava.library.path=$NATIVE"
        # Keep the JVM's performance counters out of /tmp too, where a slow disk would stall the server.
        -XX:+PerfDisableSharedMem
        -XX:+ExitOnOutOfMemoryError
        # A small heap that is nearly full causes frequent collections but recovers. The JVM would treat that as fatal.
        -XX:-UseGCOverheadLimit
        # Less inlining halves the JIT compilation time, and thus the warm-up. It changes peak throughput by up to 10
        # percent in either direction.
        -XX:InlineSmallCode=500
        -XX:FreqInlineSize=100
    )
    [ "$JAVA_MAJOR" -ge 23 ] && FLAGS+=(--sun-misc-unsafe-memory-access=allow)
    return 0
}

# memory_budget ARGS...: prints the directive memory-budget in MiB, or nothing if it is not set. It is read from the
# command line, the file that is the first argument, and files named by --include.
memory_budget() {
    local value='' number unit
    if [ -n "${1:-}" ] && [[ "$1" != -* ]]; then
        value=$(budget_in "$1")
    fi
    while [ $# -gt 0 ]; do
        case ${1,,} in
            --memory-budget) value=${2:-} ;;
            '--memory-budget '*) value=${1#* } ;;
            --include) value=$(budget_in "${2:-}" "$value") ;;
        esac
        shift
    done
    value=${value,,}
    number=${value%%[!0-9]*}
    unit=${value#"$number"}
    [ -n "$number" ] && [ "$number" -gt 0 ] || return 0
    case $unit in
        g | gb) echo $((number * 1024)) ;;
        m | mb) echo "$number" ;;
        k | kb) echo $((number / 1024)) ;;
        *) echo $((number / 1048576)) ;;
    esac
}

# budget_in FILE [DEFAULT]: prints the value of the last memory-budget line.
budget_in() {
    local value=''
    [ -r "$1" ] && value=$(sed -n 's/^[[:space:]]*[mM][eE][mM][oO][rR][yY]-[bB][uU][dD][gG][eE][tT][[:space:]]\{1,\}"\{0,1\}\([0-9a-zA-Z]*\).*/\1/p' "$1" | tail -n 1)
    printf '%s' "${value:-${2:-}}"
}

# memory_limit: prints the memory available to this process in MiB: that of the machine, or the lowest limit of its
# cgroup (v1 or v2) and the cgroup's ancestors.
memory_limit() {
    local lowest names path file bytes root=/sys/fs/cgroup
    read -r _ lowest _ </proc/meminfo # MemTotal: N kB
    lowest=$((${lowest:-0} / 1024))
    while IFS=: read -r _ names path; do
        case ",$names," in
            ,,) file=memory.max root=/sys/fs/cgroup ;;
            *,memory,*) file=memory.limit_in_bytes root=/sys/fs/cgroup/memory ;;
            *) continue ;;
        esac
        while :; do
            if [ -r "$root$path/$file" ] && read -r bytes <"$root$path/$file" && [[ "$bytes" =~ ^[0-9]{1,18}$ ]]; then
                [ $((bytes / 1048576)) -lt "$lowest" ] && lowest=$((bytes / 1048576))
            fi
            [ -z "${path%/}" ] && break
            path=${path%/*}
        done
    done </proc/self/cgroup
    echo "$lowest"
}

# memory_share: prints the default memory budget, which is 75 percent of LIMIT_MB. If systemd starts several servers on
# the machine, they divide that equally. A server never takes more than 75 percent of what the budgets of running
# servers leave, but gets at least an eighth of the machine. A cgroup with a limit is assumed not to be shared.
# shellcheck disable=SC2017 # Rounding down by a few MB does not matter.
memory_share() {
    local total_mb budget instances=1 others_mb=0 share rest
    read -r _ total_mb _ </proc/meminfo # MemTotal: N kB
    share=$((LIMIT_MB / 4 * 3))
    if [ "$LIMIT_MB" -eq $((${total_mb:-0} / 1024)) ]; then
        if [ -n "${NOTIFY_SOCKET:-}" ]; then
            instances=$(shopt -s nullglob && set -- /etc/systemd/system/*.wants/cairn{,@*}.service && echo $#)
        fi
        while IFS= read -r -d '' budget; do
            others_mb=$((others_mb + ${budget#*=}))
        done < <(grep -haoz -- '^-Dcairn.budget.mb=[0-9]*$' /proc/[0-9]*/cmdline 2>/dev/null)
        share=$((share / (instances > 1 ? instances : 1)))
        rest=$(((LIMIT_MB - others_mb) / 4 * 3))
        share=$((share < rest ? share : rest))
        share=$((share > LIMIT_MB / 8 ? share : LIMIT_MB / 8))
    fi
    echo "$share"
}

# fit_memory MB: sizes the process for a budget of MB, or for the default budget if MB is empty. Adds the limits of the
# heap and of direct memory to FLAGS and tunes malloc. Sets LIMIT_MB to the available memory (0 if unknown) and
# SHARED_MB to the part of the budget that is divided up.
fit_memory() {
    local budget_mb=$1 malloc tunables
    LIMIT_MB=$(memory_limit 2>/dev/null)
    LIMIT_MB=${LIMIT_MB:-0}
    if [ "$LIMIT_MB" -gt 0 ]; then
        [ "$LIMIT_MB" -ge 256 ] || die "$LIMIT_MB MB of memory is not enough: the machine or container needs at least 256 MB"
        budget_mb=${budget_mb:-$(memory_share)}
        FLAGS+=("-Dcairn.budget.mb=$budget_mb") # for the next server's memory_share
    fi
    # The heap gets 30 percent, direct buffers 50, the write buffer up to 5, and RocksDB the rest. MemoryBudget.java
    # uses the same shares.
    SHARED_MB=$((${budget_mb:-0} > 256 ? budget_mb - 128 : 128))
    if [[ "${CAIRN_JAVA_OPTS:-}" != *-Xmx* && "${CAIRN_JAVA_OPTS:-}" != *RAMPercentage* ]]; then
        FLAGS+=("-Xmx$((SHARED_MB * 30 / 100))m")
    fi
    FLAGS+=("-XX:MaxDirectMemorySize=$((SHARED_MB * 50 / 100 + (SHARED_MB < 3200 ? SHARED_MB / 20 : 160)))m")

    # Native memory (write buffer, blocks, row cache) uses huge pages where the system offers them on request, and is
    # not returned to the system after each flush. All threads use one arena, because only the main arena grows by more
    # than is requested: any other makes a system call for each block that RocksDB reads. docs/decisions.md gives the
    # measured effect of the single arena.
    malloc=(hugetlb=1 arena_max=1 top_pad=16777216 mmap_threshold=33554432 trim_threshold=268435456)
    printf -v tunables ':glibc.malloc.%s' "${malloc[@]}"
    export GLIBC_TUNABLES=${GLIBC_TUNABLES:-${tunables#:}}
}

# choose_collector: adds the garbage collector and the size of the young generation, a part of SHARED_MB, to FLAGS.
#
# The parallel collector has the cheapest barriers and thus the best throughput. CAIRN_JAVA_OPTS can select another
# one. By default its young generation grows to a third of the heap, and each page must first be faulted in: gigabytes
# of memory that only make collections less frequent. docs/decisions.md has the measurements for the young generation.
choose_collector() {
    local young_mb
    if [[ "${CAIRN_JAVA_OPTS:-}" != *-XX:+Use*GC* ]]; then
        FLAGS+=(-XX:+UseParallelGC)
        young_mb=$((SHARED_MB / 10))
        if [[ "${CAIRN_JAVA_OPTS:-}" != *-Xm[nsx]* ]]; then
            FLAGS+=("-Xmn$((young_mb < 512 ? young_mb : 512))m")
            # Fix the sizes of the spaces: when they move, each collection copies to untouched pages. Objects that
            # survive two collections are promoted. A small young generation needs adaptive survivor spaces, or the
            # survivors fill the old generation.
            if [ "$young_mb" -ge 256 ]; then
                FLAGS+=(-XX:-UseAdaptiveSizePolicy -XX:MaxTenuringThreshold=2)
                # The first collections still copy to new pages. Huge pages shorten them by a third, and cost about 90
                # MB.
                grep -qF -e '[madvise]' -e '[always]' /sys/kernel/mm/transparent_hugepage/enabled 2>/dev/null &&
                    FLAGS+=(-XX:+UseTransparentHugePages)
            fi
        fi
    fi
    return 0
}

# keep_private: makes new files inaccessible to other users. The group's permissions follow the existing umask.
keep_private() {
    umask "$(printf '%04o' $((0$(umask) | 7)))"
}

# hide_secrets ARGS...: any user can see the arguments of a process, but only its owner can see the environment. The
# arguments of secret options are therefore moved to CAIRN_SECRETS, each prefixed with a newline and a unit separator.
# SHOWN is set to the arguments, with HIDDEN in place of the secret ones.
HIDDEN='(hidden)'
hide_secrets() {
    local hides='' begins='' word
    SHOWN=()
    CAIRN_SECRETS=''
    for word in "$@"; do
        if [ -n "$begins" ]; then
            begins='' # the argument after a name is its value, even if it starts with --
        elif [ "$word" = -- ]; then # what follows is for the server that cairn-backup starts
            hides=''
        elif [[ $word == --* ]]; then
            hides=''
            [[ $word == *' '* ]] || begins=yes
            case ${word,,} in
                --requirepass* | --masterauth* | --masteruser* | --primaryauth* | --primaryuser* | --user | '--user '* | --tls-*-pass*) hides=yes ;;
            esac
        fi
        if [ -n "$hides" ] || [ "$word" = "$HIDDEN" ]; then
            CAIRN_SECRETS+=$'\n\x1f'$word
            SHOWN+=("$HIDDEN")
        else
            SHOWN+=("$word")
        fi
    done
    [ -n "$CAIRN_SECRETS" ] && export CAIRN_SECRETS
    return 0
}

# utf8_locale: Java decodes arguments and file names in the encoding of the locale. Most containers have no locale, so
# non-ASCII characters in paths and passwords would be lost.
utf8_locale() {
    case "${LC_ALL:-${LC_CTYPE:-${LANG:-}}}" in
        *[Uu][Tt][Ff]8 | *[Uu][Tt][Ff]-8) ;;
        *) export LC_ALL=C.UTF-8 ;;
    esac
}

# use_class_archive MB: adds a class data sharing (CDS) archive to FLAGS, which halves the CPU time of a start. A short
# training run creates it once per jar and Java version. The server starts without it if another launcher is creating
# it, if the directory is read-only, or if MB is below 512 (0 means unknown). The JVM silently ignores an unusable
# archive.
#
# From Java 25 on, the archived classes are also linked, but only if no option opens modules; that is why OPENS is
# separate. The archive's method profiles are disabled, because code that is compiled from them is slower in the long
# run.
use_class_archive() {
    local jar=$SERVER_JAR directory=${CACHE_DIRECTORY:-${SERVER_JAR%/*}}
    local archive=$directory/classes-java$JAVA_MAJOR
    [ -n "${CAIRN_NO_ARCHIVE:-}" ] && return 0
    if [ "$JAVA_MAJOR" -ge 25 ]; then
        archive=$archive.aot
        ARCHIVE=(-XX:+UnlockDiagnosticVMOptions -XX:-AOTReplayTraining "-XX:AOTCache=$archive" -XX:AOTMode=auto)
    else
        archive=$archive.jsa
        ARCHIVE=("-XX:SharedArchiveFile=$archive" -Xshare:auto)
    fi
    # Files from a package have a modification time before their installation, so compare the ctime too.
    if [ ! -f "$archive" ] || [ "$jar" -nt "$archive" ] ||
        { [ -n "${CACHE_DIRECTORY:-}" ] && [ -n "$(find -L "$jar" "$JAVA" -newercm "$archive")" ]; }; then
        [ -w "$directory" ] || return 0
        # With less memory, the OOM killer would stop one of the two training processes and leave the other running.
        [ "$1" -ge 512 ] || [ "$1" -eq 0 ] || return 0
        (
            flock -n 8 || exit 0
            make_class_archive "$jar" "$archive"
        ) 8>"$archive.lock"
    fi
    if [ -s "$archive" ] && [ "$archive" -nt "$jar" ]; then
        FLAGS+=("${ARCHIVE[@]}" '-Xlog:cds*=off:stdout')
        [ "$JAVA_MAJOR" -ge 24 ] && FLAGS+=('-Xlog:aot*=off:stdout')
    fi
    return 0
}

# make_class_archive JAR ARCHIVE: an empty ARCHIVE records a failed attempt.
make_class_archive() {
    local jar=$1 archive=$2 dir output_option=-XX:ArchiveClassesAtExit
    [ "$JAVA_MAJOR" -ge 25 ] && output_option=-XX:AOTCacheOutput
    rm -f -- "$archive"
    : >"$archive"
    dir=$(mktemp -d "$archive.XXXXXX") || return 0
    # The training run uses the server's collector, because archived objects work with only one kind.
    timeout --foreground -k 5 60 "$JAVA" "${FLAGS[@]}" -XX:+UseParallelGC "$output_option=$archive.tmp" -cp "$jar" \
        io.cairn.server.CdsTrainingRun "$dir" </dev/null >/dev/null 2>&1 8>&-
    if [ -s "$archive.tmp" ]; then
        # A truncated archive crashes Java 17 with SIGBUS, so rename it only when it is completely on disk.
        sync -- "$archive.tmp" 2>/dev/null
        touch -- "$archive.tmp" && mv -f -- "$archive.tmp" "$archive"
    fi
    rm -rf -- "$dir" "$archive.tmp" "$archive.tmp.config"
}
