FROM registry.test/base AS base-amd64
RUN echo first > /chosen
FROM registry.test/base AS base-arm64
RUN echo second > /chosen
FROM registry.test/base AS base-armv7
ENV THIRD=yes
RUN echo third > /chosen
FROM registry.test/absent AS base-s390x
FROM base-$TARGETARCH$TARGETVARIANT
RUN uname -m >> /chosen
