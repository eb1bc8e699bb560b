FROM scratch
ADD none.tar /none/
ADD some.tar /some/
ADD none.tar.gz /gzip/
