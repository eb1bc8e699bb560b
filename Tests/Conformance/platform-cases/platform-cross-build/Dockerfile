FROM --platform=$BUILDPLATFORM registry.test/base AS tools
RUN uname -m > /compiler
FROM tools AS build
ARG TARGETARCH TARGETVARIANT
RUN echo "$(cat /compiler) and $(uname -m) for $TARGETARCH$TARGETVARIANT" > /program
FROM registry.test/base
COPY --from=build /program /
RUN --mount=from=tools,source=/compiler,target=/compiler echo "$(cat /compiler) $(uname -m)" > /out
