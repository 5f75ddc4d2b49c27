# docker build -t banyan --build-arg VERSION="$(tools/version)" .
FROM golang:1.27-bookworm AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION
RUN --mount=type=cache,target=/root/.cache/go-build tools/build-static native "${VERSION:-$(tools/version)}" /out
RUN tools/image-files /out /image && mkdir /volume

FROM scratch
COPY --from=build /image /
COPY --from=build --chown=65532:65532 /volume /var/lib/banyan
USER 65532:65532
# The node takes a folder inside the volume, because it must own its directory and close it to others.
ENV PATH=/usr/bin BANYAN_INIT_DIR=/var/lib/banyan/node BANYAN_CONFIG=/tmp/profiles BANYAN_CONTAINER=1
VOLUME /var/lib/banyan
EXPOSE 8443 7443
ENTRYPOINT ["/usr/bin/banyan"]
CMD ["bootstrap"]
