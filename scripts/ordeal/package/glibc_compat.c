// The symbols that the wheel's programs and libraries use, and that glibc 2.28 lacks. glibc.py describes how they are
// bound.
//
// The loader searches this library after the C library, so a newer glibc's own definitions take precedence.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// Zero means that the process may have threads, which is always safe to assume.
char __libc_single_threaded = 0;

// On x86-64 and arm64, the kernel's structure is also `struct stat` and `struct stat64`.
int stat(const char* path, struct stat* status) { return syscall(SYS_newfstatat, AT_FDCWD, path, status, 0); }
int lstat(const char* path, struct stat* status) {
  return syscall(SYS_newfstatat, AT_FDCWD, path, status, AT_SYMLINK_NOFOLLOW);
}
int fstat(int fd, struct stat* status) { return syscall(SYS_fstat, fd, status); }
int stat64(const char* path, struct stat64* status) { return stat(path, (struct stat*)status); }
int lstat64(const char* path, struct stat64* status) { return lstat(path, (struct stat*)status); }
int fstat64(int fd, struct stat64* status) { return fstat(fd, (struct stat*)status); }

pid_t gettid(void) { return syscall(SYS_gettid); }

int close_range(unsigned first, unsigned last, int flags) { return syscall(SYS_close_range, first, last, flags); }

uint32_t arc4random(void) {
  uint32_t value;
  if (getentropy(&value, sizeof value) != 0) abort();
  return value;
}

// The old counters have 32 bits, so they wrap at 4 GiB.
struct mallinfo2 mallinfo2(void) {
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  const struct mallinfo old = mallinfo();
#define WIDENED(field) .field = (unsigned)old.field
  return (struct mallinfo2){WIDENED(arena),    WIDENED(ordblks), WIDENED(smblks),  WIDENED(hblks),
                            WIDENED(hblkhd),   WIDENED(usmblks), WIDENED(fsmblks), WIDENED(uordblks),
                            WIDENED(fordblks), WIDENED(keepcost)};
}

// glibc 2.32 replaced this table with the function.
const char* sigabbrev_np(int number) {
  const char* const* const names = dlsym(RTLD_DEFAULT, "sys_sigabbrev");
  return names != NULL && number > 0 && number < NSIG ? names[number] : NULL;
}

// Waits on the wall clock, which is that of a std::condition_variable. libstdc++ does the same when it is built for
// such a glibc.
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* deadline) {
  const long second = 1000000000;
  struct timespec now, wall;
  clock_gettime(clock, &now);
  clock_gettime(CLOCK_REALTIME, &wall);
  const long nanoseconds = wall.tv_nsec + deadline->tv_nsec - now.tv_nsec + second;  // positive, by borrowing a second
  wall.tv_sec += deadline->tv_sec - now.tv_sec - 1 + nanoseconds / second;
  wall.tv_nsec = nanoseconds % second;
  return pthread_cond_timedwait(condition, mutex, &wall);
}

struct search {
  ElfW(Addr) address;
  struct dl_find_object* result;
};

static int describe_if_it_has_address(struct dl_phdr_info* object, size_t size, void* argument) {
  (void)size;
  const struct search* const search = argument;
  struct dl_find_object found = {0};
  for (const ElfW(Phdr)* segment = object->dlpi_phdr; segment < object->dlpi_phdr + object->dlpi_phnum; ++segment) {
    const ElfW(Addr) start = object->dlpi_addr + segment->p_vaddr;
    if (segment->p_type == PT_GNU_EH_FRAME) found.dlfo_eh_frame = (void*)start;
    if (segment->p_type == PT_LOAD && search->address - start < segment->p_memsz) {
      found.dlfo_map_start = (void*)start;
      found.dlfo_map_end = (void*)(start + segment->p_memsz);
    }
  }
  if (found.dlfo_map_end == NULL) return 0;
  *search->result = found;
  return 1;
}

// libgcc calls this to find the unwind tables when an exception is thrown.
int _dl_find_object(void* address, struct dl_find_object* result) {
  struct search search = {(ElfW(Addr))address, result};
  return dl_iterate_phdr(describe_if_it_has_address, &search) == 1 ? 0 : -1;
}

typedef void Initializer(int argc, char** argv, char** environment);

static void run_constructors(int argc, char** argv, char** environment) {
  const struct link_map* const program = _r_debug.r_map;
  Initializer** array = NULL;
  size_t count = 0;
  for (const ElfW(Dyn)* entry = program->l_ld; entry->d_tag != DT_NULL; ++entry) {
    if (entry->d_tag == DT_INIT) ((Initializer*)(program->l_addr + entry->d_un.d_ptr))(argc, argv, environment);
    if (entry->d_tag == DT_INIT_ARRAY) array = (Initializer**)(program->l_addr + entry->d_un.d_ptr);
    if (entry->d_tag == DT_INIT_ARRAYSZ) count = entry->d_un.d_val / sizeof *array;
  }
  for (size_t index = 0; index < count; ++index) array[index](argc, argv, environment);
}

int __libc_start_main(void* main, int argc, char** argv, Initializer* initialize, void* finalize, void* loader_finalize,
                      void* stack_end);

// Programs call this in place of __libc_start_main. Before 2.34, glibc runs a program's constructors only if the
// program passes a function that does so. Later releases still call such a function, and then do not run them again.
int ordeal_start_main(void* main, int argc, char** argv, Initializer* initialize, void* finalize, void* loader_finalize,
                      void* stack_end) {
  return __libc_start_main(main, argc, argv, initialize != NULL ? initialize : run_constructors, finalize,
                           loader_finalize, stack_end);
}
