// Faults in an inlined function below libc's qsort, and stops in the signal handler.
#include <signal.h>
#include <stdlib.h>

volatile int *volatile nowhere;

static void handle(int signal) { __asm__ volatile("int3; nop"); }

static inline __attribute__((always_inline)) int load(void) { return *nowhere; }

static int compare(const void *a, const void *b) { return load() > 3; }

int main(void) {
	int numbers[2] = {0};
	signal(SIGSEGV, handle);
	qsort(numbers, 2, sizeof(int), compare);
	return numbers[0];
}
