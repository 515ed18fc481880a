// Preloaded into each node of the real world. It gives the node the wall clock of the story, lets the relays see who dials, and
// ends the node together with the simulator. The monotonic clock stays as it is.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

// In nanoseconds, as clock.rs writes it.
struct story_clock { int64_t shift, ceiling, lead, tick, frozen; };

static const volatile struct story_clock *story;
static int (*true_clock)(clockid_t, struct timespec *);
static int (*true_connect)(int, const struct sockaddr *, socklen_t);
static uint32_t own_address;

__attribute__((constructor)) static void begin(void) {
    true_clock = dlsym(RTLD_NEXT, "clock_gettime");
    true_connect = dlsym(RTLD_NEXT, "connect");
    own_address = (uint32_t)strtoul(getenv("SIM_ADDRESS"), NULL, 10);
    int file = open(getenv("SIM_CLOCK"), O_RDONLY);
    void *mapped = mmap(NULL, sizeof *story, PROT_READ, MAP_SHARED, file, 0);
    if (mapped == MAP_FAILED) abort();
    close(file);
    story = mapped;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
}

int clock_gettime(clockid_t which, struct timespec *time) {
    if (!true_clock) true_clock = dlsym(RTLD_NEXT, "clock_gettime");
    // A higher ceiling is written after its shift, so it is read before it.
    int64_t ceiling = story ? story->ceiling : 0;
    int result = true_clock(which, time);
    if (result != 0 || which != CLOCK_REALTIME || !story) return result;
    int64_t now = time->tv_sec * INT64_C(1000000000) + time->tv_nsec + story->shift;
    now = (now < ceiling ? now : ceiling) + story->lead;
    now = story->frozen ? story->frozen : now - now % story->tick;
    time->tv_sec = now / 1000000000;
    time->tv_nsec = now % 1000000000;
    return 0;
}

int connect(int socket, __CONST_SOCKADDR_ARG to, socklen_t length) {
    const struct sockaddr *address = *(const struct sockaddr **)&to;
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(own_address)};
    if (address->sa_family == AF_INET) bind(socket, (struct sockaddr *)&own, sizeof own);
    return true_connect(socket, address, length);
}
