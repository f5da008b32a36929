# Shared by the launchers in this folder; sourced, never run. Bash, because Debian's sh has no arrays. What every start comes to
# starts no process without need: each takes a millisecond or two.
#
# Defines: CAIRN_ROOT, SERVER_JAR, NATIVE, die, say, find_java, find_jdk, build_jar, java_flags, memory_budget, fit_memory, choose_collector,
# utf8_locale, use_class_archive.

# The folder that holds bin/, with symbolic links to the launcher followed.
CAIRN_ROOT=$(readlink -f -- "$0") || exit 1
CAIRN_ROOT=${CAIRN_ROOT%/*/*}

# The server, and the folder of the native libraries that it needs: as the build leaves them, or as a package has them.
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

# java_major HOME: sets MAJOR to the major version of the Java in HOME, or fails. The release file saves starting a JVM.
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

# newest_home TOOL: sets NEWEST and NEWEST_HOME to major version and home of the newest Java >= 17 that has bin/TOOL, or fails.
# CAIRN_JAVA_HOME, if set, is the only candidate; of equals the first wins, so that JAVA_HOME is preferred to what happens to be installed.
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
        [ -n "$home" ] && [ -x "$home/bin/$tool" ] && [ -x "$home/bin/java" ] && java_major "$home" || continue
        if [ "$MAJOR" -ge 17 ] && [ "$MAJOR" -gt "$NEWEST" ]; then
            NEWEST=$MAJOR NEWEST_HOME=$home
        fi
    done
    [ "$NEWEST" -gt 0 ]
}

# Sets JAVA and JAVA_MAJOR: to run, a JRE is enough.
find_java() {
    newest_home java || die "no Java >= 17 found (JAVA_HOME, /usr/lib/jvm, PATH); on Debian: apt-get install openjdk-17-jre-headless"
    JAVA_MAJOR=$NEWEST
    JAVA=$NEWEST_HOME/bin/java
}

# Sets JDK and JDK_MAJOR: to build, a compiler is needed.
find_jdk() {
    newest_home javac || return 1
    JDK_MAJOR=$NEWEST
    JDK=$NEWEST_HOME
}

# stale JAR: true if a source or a build file is newer than JAR. CAIRN_NO_BUILD=1 trusts the jar that is there.
stale() {
    [ -n "${CAIRN_NO_BUILD:-}" ] && return 1
    [ -n "$(find "$CAIRN_ROOT"/{.,*,*/*}/pom.xml "$CAIRN_ROOT"/{*,*/*}/src/main -newer "$1" -print -quit 2>/dev/null)" ]
}

# being_built JAR: true while another launcher builds that jar, which exists before it is complete.
being_built() {
    local lock=${1%/*}/launch-build.lock
    [ -e "$lock" ] && [ -w "$lock" ] && ! flock -n "$lock" true
}

# build_jar MODULE JAR: makes CAIRN_ROOT/JAR, unless it is there and no source is newer. What another user owns, or what cannot be
# written, is an installed copy and stays as it is.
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
        # Launchers started together build once.
        flock 9
        if [ -f "$jar" ] && ! stale "$jar"; then
            exit 0
        fi
        say "cairn: building $2 with Java $JDK_MAJOR, once; takes a minute or so ..."
        # Maven writes into the file that is there, and a server that runs from it would end with the next class it needs. So that server
        # keeps its file, and Maven gets a copy.
        if [ -f "$jar" ]; then
            cp -p -- "$jar" "$jar.copy" && mv -f -- "$jar.copy" "$jar" || exit 1
        fi
        cd -- "$CAIRN_ROOT" &&
            JAVA_HOME=$JDK mvn -B -q -DskipTests -Pquick,jar -pl "$module" -am package >"$log" 2>&1 </dev/null
    ) 9>"${jar%/*}/launch-build.lock" || {
        tail -n 40 -- "$log" >&2
        die "building $2 failed; the whole output is in $log"
    }
    [ -f "$jar" ] || die "the build ended well but left no $2; see $log"
    # A build that found nothing to do leaves the jar older than what made us look.
    touch -- "$jar"
}

# Sets FLAGS: what the JVM of JAVA_MAJOR needs to run us without a warning, and OPENS: what it needs besides where it is not given a jar to run
# (-jar), whose manifest says the same.
java_flags() {
    # Netty allocates direct memory without cleaners when it may look into java.nio.
    OPENS=(
        --add-opens=java.base/java.nio=ALL-UNNAMED
        --add-opens=java.base/jdk.internal.misc=ALL-UNNAMED
    )
    [ "$JAVA_MAJOR" -ge 22 ] && OPENS+=(--enable-native-access=ALL-UNNAMED)
    FLAGS=(
        -Dio.netty.tryReflectionSetAccessible=true
        -Dfile.encoding=UTF-8
        # Or the first client waits for the flight recorder to start, though nothing is recorded.
        -Dio.netty.jfr.enabled=false
        # Netty notes where one buffer in so many was taken, to find any that is not given back: with its usual 128 that costs 2 percent.
        -Dio.netty.leakDetection.samplingInterval=8192
        # Without these libraries every start unpacks them into /tmp.
        "-Djava.library.path=$NATIVE"
        # Nor do the JVM's counters go there, where a slow disk would hold up the server.
        -XX:+PerfDisableSharedMem
        -XX:+ExitOnOutOfMemoryError
        # A small heap that is nearly full is collected again and again, and passes. Java would take that for its end.
        -XX:-UseGCOverheadLimit
        # Java compiles smaller pieces, in half the time. Until it has, everything is slow; a warm server gains or loses up to a tenth by it.
        -XX:InlineSmallCode=500
        -XX:FreqInlineSize=100
    )
    [ "$JAVA_MAJOR" -ge 23 ] && FLAGS+=(--sun-misc-unsafe-memory-access=allow)
    return 0
}

# memory_budget ARGS...: prints the mebibytes that the directive memory-budget allows, from the command line, the file that is its
# first argument, or one that --include names, or nothing.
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

# budget_in FILE [OTHERWISE]: prints what the last line with memory-budget says.
budget_in() {
    local value=''
    [ -r "$1" ] && value=$(sed -n 's/^[[:space:]]*[mM][eE][mM][oO][rR][yY]-[bB][uU][dD][gG][eE][tT][[:space:]]\{1,\}"\{0,1\}\([0-9a-zA-Z]*\).*/\1/p' "$1" | tail -n 1)
    printf '%s' "${value:-${2:-}}"
}

# memory_limit: prints the mebibytes that this process may take: those of the machine, or the lowest limit of its control group and
# the groups around it, of version 1 or 2.
memory_limit() {
    local least line id names path file bytes root=/sys/fs/cgroup
    read -r names least line </proc/meminfo # MemTotal: N kB
    least=$((${least:-0} / 1024))
    while IFS=: read -r id names path; do
        case ",$names," in
            ,,) file=memory.max root=/sys/fs/cgroup ;;
            *,memory,*) file=memory.limit_in_bytes root=/sys/fs/cgroup/memory ;;
            *) continue ;;
        esac
        while :; do
            if [ -r "$root$path/$file" ] && read -r bytes <"$root$path/$file" && [[ "$bytes" =~ ^[0-9]{1,18}$ ]]; then
                [ $((bytes / 1048576)) -lt "$least" ] && least=$((bytes / 1048576))
            fi
            [ -z "${path%/}" ] && break
            path=${path%/*}
        done
    done </proc/self/cgroup
    echo "$least"
}

# memory_share: prints how many of LIMIT_MB this server may take where no memory-budget says it: three quarters. Where several servers
# share the machine, each has an equal part of that if systemd starts them all, and never more than three quarters of what the budgets
# of those that run leave; but an eighth of the machine in any case. A control group with a limit has its memory for itself.
memory_share() {
    local line total_mb budget instances=1 others_mb=0 share rest
    read -r line total_mb line </proc/meminfo # MemTotal: N kB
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

# fit_memory MB: gives this process its share of the memory that there is, or MB of it if that is not empty. Adds to FLAGS what heap and
# buffers may take, has the rest allocated sparingly, and sets LIMIT_MB to what there is (0: nobody knows) and SHARED_MB to what is shared out.
fit_memory() {
    local budget_mb=$1 malloc tunables
    LIMIT_MB=$(memory_limit 2>/dev/null)
    LIMIT_MB=${LIMIT_MB:-0}
    if [ "$LIMIT_MB" -gt 0 ]; then
        [ "$LIMIT_MB" -ge 256 ] || die "$LIMIT_MB MB of memory are too little: give the machine or its container 256 MB at least"
        budget_mb=${budget_mb:-$(memory_share)}
        FLAGS+=("-Dcairn.budget.mb=$budget_mb") # for the next server's memory_share
    fi
    # The heap gets 30 percent, buffers outside the heap 50, the write buffer up to 5, RocksDB the rest: MemoryBudget.java divides in the same way.
    SHARED_MB=$((${budget_mb:-0} > 256 ? budget_mb - 128 : 128))
    if [[ "${CAIRN_JAVA_OPTS:-}" != *-Xmx* && "${CAIRN_JAVA_OPTS:-}" != *RAMPercentage* ]]; then
        FLAGS+=("-Xmx$((SHARED_MB * 30 / 100))m")
    fi
    FLAGS+=("-XX:MaxDirectMemorySize=$((SHARED_MB * 50 / 100 + (SHARED_MB < 3200 ? SHARED_MB / 20 : 160)))m")

    # Memory outside the heap (write buffer, blocks, row cache): in huge pages where the system offers them on request, and not
    # given back and fetched again for each flush. One arena for all threads, since only the first one grows by more than
    # is asked for: any other calls the kernel for each block that RocksDB reads. docs/benchmarks.md has what it brings.
    malloc=(hugetlb=1 arena_max=1 top_pad=16777216 mmap_threshold=33554432 trim_threshold=268435456)
    printf -v tunables ':glibc.malloc.%s' "${malloc[@]}"
    export GLIBC_TUNABLES=${GLIBC_TUNABLES:-${tunables#:}}
}

# choose_collector: adds to FLAGS the collector of garbage, and what the young generation takes of SHARED_MB.
#
# Throughput counts: the parallel collector has the cheapest barriers (docs/benchmarks.md). Another may be asked for. Left
# to itself it lets the young generation grow to a third of the heap, and each page of it has to be fetched from the system
# first: gigabytes that serve nothing but fewer collections.
choose_collector() {
    local young_mb
    if [[ "${CAIRN_JAVA_OPTS:-}" != *-XX:+Use*GC* ]]; then
        FLAGS+=(-XX:+UseParallelGC)
        young_mb=$((SHARED_MB / 10))
        if [[ "${CAIRN_JAVA_OPTS:-}" != *-Xm[nsx]* ]]; then
            FLAGS+=("-Xmn$((young_mb < 512 ? young_mb : 512))m")
            # Its parts keep their places: where they move, each collection copies onto pages that were never touched. What lives through
            # two collections stays. In a small one the part for survivors has to grow, or they fill the old generation.
            if [ "$young_mb" -ge 256 ]; then
                FLAGS+=(-XX:-UseAdaptiveSizePolicy -XX:MaxTenuringThreshold=2)
                # The first collections copy onto new pages all the same: they take a third less with huge ones, for some 90 MB.
                grep -qF -e '[madvise]' -e '[always]' /sys/kernel/mm/transparent_hugepage/enabled 2>/dev/null &&
                    FLAGS+=(-XX:+UseTransparentHugePages)
            fi
        fi
    fi
    return 0
}

# keep_private: what is written from now on others on this machine cannot read; the group can as far as the umask lets it.
keep_private() {
    umask "$(printf '%04o' $((0$(umask) | 7)))"
}

# hide_secrets ARGS...: whoever lists processes sees their arguments, but only their owner sees the environment. Words of options with secrets
# go into CAIRN_SECRETS, each behind a line end and a unit separator. In SHOWN, which has all others, HIDDEN stands in their places.
HIDDEN='(hidden)'
hide_secrets() {
    local hides='' begins='' word
    SHOWN=()
    CAIRN_SECRETS=''
    for word in "$@"; do
        if [ -n "$begins" ]; then
            begins='' # behind a name stands its value, whatever that begins with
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

# utf8_locale: Java reads arguments and names of files in the encoding of the locale. Containers mostly have none, and letters
# beyond ASCII in folders and passwords would be lost.
utf8_locale() {
    case "${LC_ALL:-${LC_CTYPE:-${LANG:-}}}" in
        *[Uu][Tt][Ff]8 | *[Uu][Tt][Ff]-8) ;;
        *) export LC_ALL=C.UTF-8 ;;
    esac
}

# use_class_archive MB: adds to FLAGS an archive of the server's classes as this Java keeps them in memory, which halves the
# processor time of a start. It is made once a jar and Java, by a server that lives for a moment; whoever comes while
# another makes it, cannot write, or may take less than 512 MB of memory (0: nobody knows) starts without. A Java that
# finds the archive unfit goes on without it, in silence.
#
# From Java 25 on the classes in it are linked, but only if no option opens modules: hence OPENS. Its method profiles are left out:
# what is compiled by them is slower in the long run.
use_class_archive() {
    local jar=$SERVER_JAR folder=${CACHE_DIRECTORY:-${SERVER_JAR%/*}}
    local archive=$folder/classes-java$JAVA_MAJOR
    [ -n "${CAIRN_NO_ARCHIVE:-}" ] && return 0
    if [ "$JAVA_MAJOR" -ge 25 ]; then
        archive=$archive.aot
        ARCHIVE=(-XX:+UnlockDiagnosticVMOptions -XX:-AOTReplayTraining "-XX:AOTCache=$archive" -XX:AOTMode=auto)
    else
        archive=$archive.jsa
        ARCHIVE=("-XX:SharedArchiveFile=$archive" -Xshare:auto)
    fi
    # Packages bring files that are older than their arrival.
    if [ ! -f "$archive" ] || [ "$jar" -nt "$archive" ] ||
        { [ -n "${CACHE_DIRECTORY:-}" ] && [ -n "$(find -L "$jar" "$JAVA" -newercm "$archive")" ]; }; then
        [ -w "$folder" ] || return 0
        # The kernel would end one of the two processes that make it, and the other would go on beside the server.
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

# make_class_archive JAR ARCHIVE: an empty ARCHIVE says that it was tried in vain.
make_class_archive() {
    local jar=$1 archive=$2 dir making=-XX:ArchiveClassesAtExit
    [ "$JAVA_MAJOR" -ge 25 ] && making=-XX:AOTCacheOutput
    rm -f -- "$archive"
    : >"$archive"
    dir=$(mktemp -d "$archive.XXXXXX") || return 0
    # Rehearsal is a server that sends itself a handful of commands and ends. The collector is the server's: archived objects suit one kind.
    timeout --foreground -k 5 60 "$JAVA" "${FLAGS[@]}" -XX:+UseParallelGC "$making=$archive.tmp" -cp "$jar" \
        io.cairn.server.Rehearsal "$dir" </dev/null >/dev/null 2>&1 8>&-
    if [ -s "$archive.tmp" ]; then
        # Half an archive ends Java 17 with SIGBUS: it gets its name once it is whole on disk.
        sync -- "$archive.tmp" 2>/dev/null
        touch -- "$archive.tmp" && mv -f -- "$archive.tmp" "$archive"
    fi
    rm -rf -- "$dir" "$archive.tmp" "$archive.tmp.config"
}
