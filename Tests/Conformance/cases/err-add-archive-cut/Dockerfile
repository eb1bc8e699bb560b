FROM scratch
ADD cut.tar /
