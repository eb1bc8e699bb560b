{{ $x := list }}{{ range until 2000 }}- &a%d [*a]
{{ end }}