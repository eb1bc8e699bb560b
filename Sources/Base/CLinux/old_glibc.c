// Functions that would otherwise bind to a symbol version above glibc 2.34, that of RHEL 9 and Amazon Linux 2023.
#include <math.h>

// Swift's libswiftGlibc.a refers to it, and libm's has the version 2.35. The square of a float is exact in a double.
float hypotf(float x, float y) { return isinf(x) || isinf(y) ? INFINITY : (float)sqrt((double)x * x + (double)y * y); }
