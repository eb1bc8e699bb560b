FROM --platform=$BUILDPLATFORM registry.test/base AS build
COPY --from=registry.test/base /platform /copied-on-build-platform
RUN --mount=from=registry.test/base,target=/image cp /image/platform /mounted-on-build-platform
FROM registry.test/base
COPY --from=registry.test/base /platform /copied
RUN --mount=from=registry.test/base,target=/image cp /image/platform /mounted
COPY --from=build /*-on-build-platform /
