/* For LD_PRELOAD: shifts time(). SHIFTED_CLOCK names a symbolic link, whose text is the seconds. */

#include <stdlib.h>
#include <time.h>
#include <unistd.h>

time_t time(time_t *result)
{
    char shift_s[32] = "";
    const char *link = getenv("SHIFTED_CLOCK");
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    if (link != NULL && readlink(link, shift_s, sizeof shift_s - 1) > 0)
        now.tv_sec += strtol(shift_s, NULL, 10);
    if (result != NULL)
        *result = now.tv_sec;
    return now.tv_sec;
}
