FROM --platform=linux/amd64 registry.test/base AS fill
RUN --mount=type=cache,id=own-amd64,target=/a --mount=type=cache,id=own-arm64,target=/b touch /a/first /b/second /filled
FROM registry.test/base
ARG TARGETARCH
COPY --from=fill /filled /
RUN --mount=type=cache,id=own-$TARGETARCH,target=/own ls /own > /out
