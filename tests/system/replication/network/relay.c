/* Carries IPv4 packets between tun devices, over links with a delay, a rate and a loss. Not every
 * kernel has netem.
 *
 *   network_relay DESCRIPTOR...     of the devices; the address of the Nth ends with N, from 1
 *
 * Each line of stdin sets one direction of a link, and is confirmed by an empty line on stdout:
 *
 *   FROM TO DELAY_US BITS_PER_SECOND LOST_PER_MILLION     hosts from 0; a rate of 0 has no limit
 *
 * A link that loses all packets also loses those on their way. The program ends with its stdin. */

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

enum {
  kHostsMax = 8,
  kPacketSizeMax = 65536,
  kIpHeaderSize = 20, /* it ends with the destination */
  kReadsPerTurnMax = 256,
  kQueueMaxUs = 50000 /* a packet that would wait longer for its link is dropped */
};

struct Packet {
  STAILQ_ENTRY(Packet) entry;
  long long arrival_us;
  size_t size;
  unsigned char bytes[];
};

struct Link {
  long long delay_us, bits_per_second, lost_per_million;
  long long idle_at_us;
  STAILQ_HEAD(, Packet) packets;
};

static struct Link links[kHostsMax][kHostsMax];
static struct pollfd watched[kHostsMax + 1]; /* the devices, then stdin */
static int hosts;

static long long now_us(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000LL + time.tv_nsec / 1000;
}

static void enqueue(struct Link* link, const unsigned char* bytes, size_t size) {
  const long long now = now_us();
  if (link->idle_at_us < now) link->idle_at_us = now;
  if (link->idle_at_us - now > kQueueMaxUs || random() % 1000000 < link->lost_per_million) return;
  if (link->bits_per_second != 0) link->idle_at_us += size * 8000000LL / link->bits_per_second;
  struct Packet* const packet = malloc(sizeof *packet + size);
  if (packet == NULL) abort();
  packet->arrival_us = link->idle_at_us + link->delay_us;
  packet->size = size;
  memcpy(packet->bytes, bytes, size);
  STAILQ_INSERT_TAIL(&link->packets, packet, entry);
}

static void take_packets(int from) {
  static unsigned char bytes[kPacketSizeMax];
  for (int i = 0; i < kReadsPerTurnMax; ++i) {
    const ssize_t size = read(watched[from].fd, bytes, sizeof bytes);
    if (size < kIpHeaderSize) return;
    const int to = bytes[kIpHeaderSize - 1] - 1;
    if (bytes[0] >> 4 == 4 && to >= 0 && to < hosts) enqueue(&links[from][to], bytes, size);
  }
}

/* Returns the milliseconds until the next packet is due, or `wait_ms` if that is less. */
static int deliver(struct Link* link, int to, int wait_ms) {
  struct Packet* packet;
  while ((packet = STAILQ_FIRST(&link->packets)) != NULL) {
    const long long left_ms = (packet->arrival_us - now_us() + 999) / 1000;
    if (left_ms > 0) return left_ms < wait_ms ? (int)left_ms : wait_ms;
    const int is_cut = link->lost_per_million >= 1000000;
    if (!is_cut && write(watched[to].fd, packet->bytes, packet->size) < 0) perror("write");
    STAILQ_REMOVE_HEAD(&link->packets, entry);
    free(packet);
  }
  return wait_ms;
}

static int take_setting(void) {
  unsigned from, to;
  if (scanf("%u %u", &from, &to) != 2 || from >= kHostsMax || to >= kHostsMax) return 0;
  struct Link* const link = &links[from][to];
  const int count =
      scanf("%lld %lld %lld", &link->delay_us, &link->bits_per_second, &link->lost_per_million);
  return count == 3 && write(STDOUT_FILENO, "\n", 1) == 1;
}

int main(int argc, char** argv) {
  hosts = argc - 1;
  if (hosts > kHostsMax) return 2;
  for (int from = 0; from < hosts; ++from) {
    watched[from] = (struct pollfd){atoi(argv[from + 1]), POLLIN, 0};
    for (int to = 0; to < hosts; ++to) STAILQ_INIT(&links[from][to].packets);
  }
  watched[hosts] = (struct pollfd){STDIN_FILENO, POLLIN, 0};
  while (watched[hosts].revents == 0 || take_setting()) {
    int wait_ms = 1000;
    for (int from = 0; from < hosts; ++from) {
      if (watched[from].revents != 0) take_packets(from);
      for (int to = 0; to < hosts; ++to) wait_ms = deliver(&links[from][to], to, wait_ms);
    }
    if (poll(watched, hosts + 1, wait_ms) < 0) return 1;
  }
  return 0;
}
