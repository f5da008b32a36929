package io.cairn.example.spring;

/** One of two classes that share a server. */
class SecondExtensionIT extends WithExtension {}
